using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Waverless.AspNetCore.Embedding;

/// <summary>Signs users in with the default settings of JWT bearer authentication.</summary>
internal static class Tokens
{
    private const string Party = "tests";
    private static readonly SymmetricSecurityKey Key = new(RandomNumberGenerator.GetBytes(32));

    public static void AddTo(WebApplicationBuilder builder) =>
        builder
            .Services.AddAuthentication()
            .AddJwtBearer(options =>
                options.TokenValidationParameters = new()
                {
                    IssuerSigningKey = Key,
                    ValidIssuer = Party,
                    ValidAudience = Party,
                }
            );

    public static string HeaderOf(params (string Name, object Value)[] claims) =>
        "Bearer "
        + new JsonWebTokenHandler().CreateToken(
            new SecurityTokenDescriptor
            {
                Claims = claims.ToDictionary(),
                Issuer = Party,
                Audience = Party,
                SigningCredentials = new(Key, SecurityAlgorithms.HmacSha256),
            }
        );
}
