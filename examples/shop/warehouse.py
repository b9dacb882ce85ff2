"""Publishes one shipment for each order. Multiple instances share the partitions."""

import os

from ottla import Event, Ottla

ottla = Ottla(os.environ["OTTLA_URL"])


def ship(event: Event) -> None:
    # An order may be redelivered after a crash. Its shipment then has the same id and value, so it is stored once.
    order = event.value["order"]
    ottla.publish("shipments", {"order": order, "item": event.value["item"]}, id=f"shipment-{order}", key=order)


ottla.consume("orders", ship, group="warehouse", client_id=f"warehouse-{os.getpid()}", session_timeout=5)
