using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Experiments.Notes;

/// <summary>A signed-in user. <c>Id</c> is the hash of the token in the user's cookie.</summary>
[Entity("session_{Id}")]
internal sealed partial record Session(string Id, string User)
{
    public const string Cookie = "notes-session";

    public static string IdOf(string token) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
}

/// <summary>The app <c>auth</c>. It has no passwords, because signing in is not measured.</summary>
[Functions("auth")]
internal static class SessionFunctions
{
    /// <summary>Starts a session of a new user.</summary>
    [AllowAnonymous, HttpTrigger(HttpVerb.Post), Writes<Session>]
    public static async Task<FunctionResponse> RegisterAsync(FunctionContext context)
    {
        var token = RandomNumberGenerator.GetHexString(44);
        var session = new Session(Session.IdOf(token), $"user-{Guid.NewGuid():N}"[..16]);
        await context.SaveAsync(session, TimeSpan.FromDays(1));
        return FunctionResponse.Empty(204).WithHeader("Set-Cookie", $"{Session.Cookie}={token}");
    }
}

/// <summary>Finds the user of a request by the session cookie.</summary>
internal sealed class SessionHandler(
    IOptionsMonitor<AuthenticationSchemeOptions> options,
    ILoggerFactory logger,
    UrlEncoder encoder,
    [FromKeyedServices("auth")] IKvStore store
) : AuthenticationHandler<AuthenticationSchemeOptions>(options, logger, encoder)
{
    public const string SchemeName = "session";

    protected override async Task<AuthenticateResult> HandleAuthenticateAsync()
    {
        if (!Request.Cookies.TryGetValue(Session.Cookie, out var token))
        {
            return AuthenticateResult.NoResult();
        }

        var key = Session.KeyOf(Session.IdOf(token));
        if (await store.GetAsync(key) is not { } session)
        {
            return AuthenticateResult.Fail("The session has ended.");
        }

        var identity = new ClaimsIdentity([new(ClaimTypes.Name, session.User)], Scheme.Name);
        return AuthenticateResult.Success(new(new ClaimsPrincipal(identity), Scheme.Name));
    }
}
