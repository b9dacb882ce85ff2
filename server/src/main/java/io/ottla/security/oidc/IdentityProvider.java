package io.ottla.security.oidc;

import com.google.common.base.Ascii;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedRequest;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One issuer of tokens, with the rules that turn its claims into a principal. Thread-safe.
 *
 * @param ownerKind the part of its subjects' {@link Owner}s before the colon
 */
record IdentityProvider(ProviderConfig config, ProviderKeys keys, String ownerKind) {
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);
  private static final int MAX_QUOTED_CHARS = 200;

  /** RFC 9068 defines the types of access tokens. Most providers use JWT, or no type. */
  private static final Set<String> TYPES = Set.of("jwt", "at+jwt", "application/at+jwt");

  /** The claims that separate values by spaces: that of RFC 8693, section 4.2, and Microsoft's. */
  private static final Set<String> SCOPE_CLAIMS = Set.of("scope", "scp");

  /** Keeps one end user of an application from taking the streams and memory of the others. */
  private static final int MAX_END_USER_REQUESTS = 32;

  /**
   * Returns the principal of a token that this provider has signed. Its credential id is the owner,
   * {@code @}, and the expiry in seconds since the epoch.
   *
   * @throws ServiceException naming the claim that is not acceptable or grants nothing
   */
  Principal toPrincipal(SignedJWT token, Instant now) {
    JWTClaimsSet claims = claimsOf(token);
    validate(claims, now);
    Map<String, Object> json = new HashMap<>(claims.toJSONObject());
    json.values().removeIf(Objects::isNull);
    String name =
        texts(claims, "preferred_username", "upn", "email", "name", "sub")
            .findFirst()
            .orElseThrow();
    Object granting = findClaim(json, config.claim());
    Permissions permissions = Permissions.ofNames(namesIn(granting), config.permissions());
    Owner owner = Owner.of(ownerKind, claims.getSubject());
    Principal principal =
        new Principal(
            name,
            permissions.assignedTo(owner).withClaims(json),
            permissions.hasOnlyReadGrants()
                ? config.limits().withAtMostConcurrent(MAX_END_USER_REQUESTS)
                : config.limits(),
            owner + "@" + claims.getExpirationTime().toInstant().getEpochSecond(),
            Authentication.PROVIDER);
    if (permissions.isEmpty()) {
      AuditedRequest.attributeDenialTo(principal);
      throw new ServiceException(
          ErrorCode.FORBIDDEN,
          ("%s has no permissions. The token's claim \"%s\" (oidc.claim) is %s, but must have a"
                  + " value that is in oidc.permissions.")
              .formatted(quote(name), config.claim(), quote(granting)));
    }
    return principal;
  }

  private static JWTClaimsSet claimsOf(SignedJWT token) {
    JOSEObjectType type = token.getHeader().getType();
    if (type != null && !TYPES.contains(Ascii.toLowerCase(type.getType()))) {
      throw new ServiceException(
          ErrorCode.UNAUTHENTICATED,
          "The token's header \"typ\" is %s, but must be JWT or at+jwt.".formatted(quote(type)));
    }
    try {
      return token.getJWTClaimsSet();
    } catch (ParseException e) {
      throw new ServiceException(
          ErrorCode.UNAUTHENTICATED, "The token has a malformed claim: " + quote(e.getMessage()));
    }
  }

  private void validate(JWTClaimsSet claims, Instant now) {
    if (!config.issuer().equals(claims.getIssuer())) {
      throw invalid("iss", claims.getIssuer(), "equal oidc.issuer, " + config.issuer());
    }
    // Some providers name only the client that a token was issued to.
    List<String> audiences =
        claims.getAudience().isEmpty()
            ? texts(claims, "client_id", "azp").toList()
            : claims.getAudience();
    if (config.audiences().stream().noneMatch(audiences::contains)) {
      throw invalid(
          "aud", claims.getClaim("aud"), "have a value of oidc.audience, " + config.audiences());
    }
    if (texts(claims, "sub").findAny().isEmpty()) {
      throw invalid("sub", null, "identify the caller");
    }
    Date expiry = claims.getExpirationTime();
    if (expiry == null || !now.isBefore(expiry.toInstant())) {
      throw invalid("exp", expiry, "be after the server's time, " + now);
    }
    Date notBefore = claims.getNotBeforeTime();
    if (notBefore != null && now.plus(MAX_CLOCK_SKEW).isBefore(notBefore.toInstant())) {
      throw invalid("nbf", notBefore, "be before the server's time, " + now);
    }
  }

  private static ServiceException invalid(String claim, @Nullable Object value, String rule) {
    return new ServiceException(
        ErrorCode.UNAUTHENTICATED,
        "The token's claim \"%s\" is %s, but must %s.".formatted(claim, quote(value), rule));
  }

  private static String quote(@Nullable Object value) {
    return switch (value) {
      case null -> "missing";
      case Date date -> date.toInstant().toString();
      default -> Ascii.truncate(value.toString(), MAX_QUOTED_CHARS, "…");
    };
  }

  /** Returns the values of those claims that are non-empty strings, in order. */
  private static Stream<String> texts(JWTClaimsSet claims, String... names) {
    return Stream.of(names)
        .map(name -> claims.getClaim(name) instanceof String text ? text : "")
        .filter(text -> !text.isEmpty());
  }

  /** Finds a claim by its name, which may contain dots, or else by its dot-separated path. */
  private static @Nullable Object findClaim(Map<?, ?> claims, String path) {
    int dot = path.indexOf('.');
    if (claims.containsKey(path) || dot < 0) {
      return claims.get(path);
    }
    return claims.get(path.substring(0, dot)) instanceof Map<?, ?> nested
        ? findClaim(nested, path.substring(dot + 1))
        : null;
  }

  /** Returns the names in the granting claim. Many providers send a list of one as a string. */
  private List<String> namesIn(@Nullable Object claim) {
    return switch (claim) {
      case null -> List.of();
      case Collection<?> list -> list.stream().map(String::valueOf).toList();
      case String scopes when SCOPE_CLAIMS.contains(config.claim()) -> List.of(scopes.split(" "));
      default -> List.of(claim.toString());
    };
  }
}
