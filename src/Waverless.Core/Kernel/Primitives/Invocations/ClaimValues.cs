using System.Security.Claims;

namespace Waverless.Invocations;

/// <summary>Finds claims by their type, or else by their name in the user's token.</summary>
internal static class ClaimValues
{
    /// <summary>The property in which <c>MapInboundClaims</c> keeps a claim's original name.</summary>
    private const string NameInToken =
        "http://schemas.xmlsoap.org/ws/2005/05/identity/claimproperties/ShortTypeName";

    /// <summary>The mapped type of <c>tid</c>, which a copy without the properties still has.</summary>
    private const string TenantId = "http://schemas.microsoft.com/identity/claims/tenantid";

    public static IEnumerable<string> Of(ClaimsPrincipal? user, string name) =>
        user is null
            ? []
            : (
                user.FindAll(name).ToList() is [_, ..] exact
                    ? exact
                    : user.Claims.Where(claim => OriginalNameOf(claim) == name)
            ).Select(claim => claim.Value);

    private static string? OriginalNameOf(Claim claim) =>
        claim.Properties.TryGetValue(NameInToken, out var name) ? name
        : claim.Type == TenantId ? "tid"
        : null;
}
