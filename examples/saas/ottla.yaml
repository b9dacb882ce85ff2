# The server's configuration. A token that the backend has signed for a customer can read only that customer's activity.
filters:
  mine: key == auth.sub
oidc:
  issuer: https://app.example.org
  audience: ottla
  claim: scope
  permissions:
    customer: read:activity?mine
