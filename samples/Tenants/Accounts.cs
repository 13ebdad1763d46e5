using System.Security.Claims;

namespace Tenants;

/// <summary>Signs in two demonstration users. A real application uses its identity provider.</summary>
internal static class Accounts
{
    public const string Password = "demo";

    private static readonly Dictionary<string, string> Companies = new()
    {
        ["ann"] = "acme",
        ["gil"] = "globex",
    };

    public static IResult SignIn(Credentials given) =>
        given is { User: not null, Password: Password }
        && Companies.TryGetValue(given.User, out var company)
            ? Results.SignIn(
                new(
                    new ClaimsIdentity(
                        [new("sub", given.User), new Claim("tid", company)],
                        "password"
                    )
                )
            )
            : Results.Unauthorized();
}

internal sealed record Credentials(string? User, string? Password);
