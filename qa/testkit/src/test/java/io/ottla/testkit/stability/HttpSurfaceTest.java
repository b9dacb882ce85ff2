package io.ottla.testkit.stability;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests changes to an OpenAPI document. Each row has a text of the sample, its replacement, and a
 * part of the expected message.
 */
class HttpSurfaceTest {
  private static final String SAMPLE =
      """
      x-experimental-values: [early, new]
      paths:
        /a:
          post:
            operationId: create
            x-stability: stable
            parameters:
              - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 9, default: 5}}
              - {name: view, in: query, x-stability: internal, schema: {type: string}}
            requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/New'}}}}
            responses:
              '200':
                headers: {Cursor: {schema: {type: string}}}
                content: {application/json: {schema: {$ref: '#/components/schemas/Thing'}}}
              '409': {content: {application/problem+json: {x-codes: [exists, busy]}}}
              '429': {content: {application/problem+json: {x-codes: [slow, early]}}}
        /b:
          get: {operationId: trial, x-stability: experimental, responses: {}}
      components:
        schemas:
          New:
            required: [name]
            properties:
              name: {type: string}
              mode: {type: string, enum: [fast, safe]}
          Thing:
            required: [id, tier]
            properties:
              id: {type: integer, format: int64}
              state: {type: string, enum: [up, down]}
              age: {type: string, enum: [old, new]}
              tier: {x-stability: experimental, type: string}
              parts: {type: array, items: {properties: {size: {type: number}}}}
      """;

  private final Changes changes = new Changes(SAMPLE, HttpSurface::addTo);

  @ParameterizedTest
  @CsvSource(
      delimiterString = "~",
      quoteCharacter = '`',
      textBlock =
          """
          /a: ~ /c: ~ stable: http POST /a
          x-stability: stable ~ x-stability: experimental ~ stable: http POST /a
          operationId: create ~ operationId: make ~ is named create
          name: limit ~ name: count ~ query limit
          name: limit ~ required: true, name: limit ~ requires query limit
          name: limit ~ x-stability: experimental, name: limit ~ query limit
          name: view ~ required: true, name: view ~ requires query view
          type: integer, min ~ type: string, min ~ limit accepts integer
          maximum: 9 ~ maximum: 8 ~ requires maximum 8
          minimum: 1 ~ minimum: 2 ~ requires minimum 2
          default: 5 ~ default: 6 ~ defaults to 5
          requestBody: { ~ requestBody: {required: true, ~ requires a body
          mode: ~ speed: ~ New.mode
          [fast, safe] ~ [fast] ~ accepts "safe"
          [name] ~ [name, mode] ~ New requires mode
          name: {type: string} ~ name: {type: string, enum: [a]} ~ requires a listed value
          name: {type: string} ~ name: {type: string, maxLength: 3} ~ requires maxLength 3
          '200' ~ '201' ~ POST /a 200
          Cursor ~ Next ~ header Cursor
          [exists, busy] ~ [exists] ~ code "busy"
          state: ~ status: ~ Thing.state
          [up, down] ~ [up, failed] ~ may be "down"
          size: ~ bytes: ~ Thing.parts[].size
          type: number ~ type: string ~ size is [number]
          type: number ~ type: [number, 'null'] ~ size is [number]
          int64 ~ int32 ~ has the format
          [id, tier] ~ [tier] ~ always has id
          """)
  void detectsIncompatibleChange(String text, String replacement, String message) {
    assertThat(changes.after(text, replacement))
        .anyMatch(change -> change.contains(message), message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "~",
      quoteCharacter = '`',
      textBlock =
          """
          /b: ~ /c:
          experimental, responses ~ stable, responses
          name: view ~ name: summary
          - {name: view ~ - {name: more, in: query, schema: {type: string}}\\n        - {name: view
          maximum: 9 ~ maximum: 10
          minimum: 1 ~ minimum: 0
          [name] ~ []
          [fast, safe] ~ [fast, safe, cheap]
          name: {type: string} ~ name: {type: [string, 'null']}
          mode: ~ more: {required: [x], properties: {x: {type: string}}}\\n        mode:
          [exists, busy] ~ [exists, busy, full]
          [up, down] ~ [up, down, paused]
          [slow, early] ~ [slow]
          [old, new] ~ [old]
          [id, tier] ~ [id, state]
          tier: { ~ level: {
          state: ~ more: {type: string}\\n        state:
          """)
  void allowsCompatibleChange(String text, String replacement) {
    assertThat(changes.after(text, replacement)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "~",
      quoteCharacter = '`',
      textBlock =
          """
          x-stability: stable ~ summary: Create ~ POST /a must be marked
          x-stability: internal ~ x-stability: beta ~ query view must be marked
          """)
  void rejectsFaultyDeclaration(String text, String replacement, String message) {
    assertThat(changes.errorsAfter(text, replacement))
        .anyMatch(error -> error.contains(message), message);
  }
}
