using System.Security.Claims;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Identity;
using Microsoft.AspNetCore.Mvc;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Runtime;

namespace Notes.Accounts;

/// <summary>The app <c>auth</c>: accounts and sessions.</summary>
[Functions("auth", Json = typeof(AccountsJson))]
internal sealed class AccountFunctions(IPasswordHasher<User> passwords, TimeProvider time)
{
    private const int FailuresMax = 10;

    private static readonly TimeSpan _lockout = TimeSpan.FromMinutes(15);

    // Verified for names that do not exist, so that the response time does not reveal them.
    private static readonly User _nobody = new("", "", default);
    private static readonly string _nobodysHash = new PasswordHasher<User>().HashPassword(
        _nobody,
        ""
    );

    /// <summary>Creates an account and signs in.</summary>
    [AllowAnonymous]
    [HttpTrigger(HttpVerb.Post)]
    [Writes<User>, Writes<Session>]
    public async Task<FunctionResponse> RegisterAsync(
        Credentials credentials,
        [FromHeader] string? origin,
        [FromHeader(Name = "User-Agent")] string? device,
        FunctionContext context
    )
    {
        var hash = passwords.HashPassword(_nobody, credentials.Password);
        var user = new User(credentials.Name, hash, time.GetUtcNow());
        var added = await context.TryAddAsync(user);
        return added.IsCommitted
            ? await StartSessionAsync(user, origin, device, context)
            : FunctionResponse.Problem(409, $"The name '{user.Name}' is taken.");
    }

    /// <summary>Signs in, and refuses to after too many wrong passwords.</summary>
    [AllowAnonymous]
    [HttpTrigger(HttpVerb.Post)]
    [Writes<User>, Writes<Session>, Writes<Failures>]
    public async Task<FunctionResponse> SignInAsync(
        Credentials credentials,
        [FromHeader] string? origin,
        [FromHeader(Name = "User-Agent")] string? device,
        FunctionContext context
    )
    {
        var failures = await context.GetAsync(Failures.KeyOf(credentials.Name));
        if (failures?.Count >= FailuresMax)
        {
            return FunctionResponse
                .Problem(429, "There were too many wrong passwords. Try again in 15 minutes.")
                .WithHeader("Retry-After", $"{_lockout.TotalSeconds:0}");
        }

        var user = await context.GetAsync(User.KeyOf(credentials.Name));
        var verified = passwords.VerifyHashedPassword(
            user ?? _nobody,
            user?.PasswordHash ?? _nobodysHash,
            credentials.Password
        );
        if (user is null || verified == PasswordVerificationResult.Failed)
        {
            var count = (failures?.Count ?? 0) + 1;
            await context.SaveAsync(new Failures(credentials.Name, count), _lockout);
            return FunctionResponse.Problem(401, "The name or the password is wrong.");
        }

        if (verified == PasswordVerificationResult.SuccessRehashNeeded)
        {
            var hash = passwords.HashPassword(user, credentials.Password);
            await context.SaveAsync(user with { PasswordHash = hash });
        }

        return await StartSessionAsync(user, origin, device, context);
    }

    [HttpTrigger(HttpVerb.Post), Writes<Session>]
    public static async Task<FunctionResponse> SignOutAsync(
        ClaimsPrincipal user,
        FunctionContext context
    )
    {
        await context.DeleteAsync(Session.KeyOf(SessionOf(user)));
        return FunctionResponse
            .Empty(204)
            .WithHeader("Set-Cookie", SessionCookie.Header("", origin: null));
    }

    /// <summary>Returns the signed-in user, or null.</summary>
    [AllowAnonymous, HttpTrigger(HttpVerb.Get)]
    public static Me? Me(ClaimsPrincipal user) =>
        user.Identity?.Name is { } name ? new(name) : null;

    /// <summary>Changes the password and ends all other sessions of the user.</summary>
    [HttpTrigger(HttpVerb.Post)]
    [Writes<User>, Writes<Session>]
    public async Task<FunctionResponse> ChangePasswordAsync(
        PasswordChange change,
        ClaimsPrincipal user,
        FunctionContext context
    )
    {
        var account = await context.GetAsync(User.KeyOf(user.Identity!.Name!));
        if (account is null || !IsRight(change.Old, account))
        {
            return FunctionResponse.Problem(403, "The old password is wrong.");
        }

        var hash = passwords.HashPassword(account, change.New);
        await context.SaveAsync(account with { PasswordHash = hash });
        foreach (var session in await SessionsAsync(account.Name, context))
        {
            if (session.Id != SessionOf(user))
            {
                await context.DeleteAsync(Session.KeyOf(session.Id));
            }
        }

        return FunctionResponse.Empty(204);
    }

    /// <summary>
    /// Closes the account. The name stays taken, because others may have shared notes with it. The
    /// message that deletes the notes is sent in the same commit.
    /// </summary>
    [HttpTrigger(HttpVerb.Post)]
    [Writes<User>, Writes<Session>, Sends("content/delete_all")]
    public async Task<FunctionResponse> CloseAsync(
        PasswordInput input,
        ClaimsPrincipal user,
        FunctionContext context
    )
    {
        var account = await context.GetAsync(User.KeyOf(user.Identity!.Name!));
        if (account is null || !IsRight(input.Password, account))
        {
            return FunctionResponse.Problem(403, "The password is wrong.");
        }

        await context.SaveAsync(account with { PasswordHash = "" });
        foreach (var session in await SessionsAsync(account.Name, context))
        {
            await context.DeleteAsync(Session.KeyOf(session.Id));
        }

        await context.EnqueueTextAsync("content/delete_all", account.Name);
        return FunctionResponse.Empty(204);
    }

    /// <summary>Lists the browsers in which the user is signed in.</summary>
    [HttpTrigger("sessions", HttpVerb.Get), Reads<Session>]
    public static async Task<IReadOnlyList<SessionInfo>> ListSessionsAsync(
        ClaimsPrincipal user,
        FunctionContext context
    ) =>
        [
            .. from session in await SessionsAsync(user.Identity!.Name!, context)
            orderby session.Seen descending
            select new SessionInfo(
                session.Id,
                session.Device,
                session.Started,
                session.Seen,
                session.Id == SessionOf(user)
            ),
        ];

    /// <summary>Signs out another browser of the user.</summary>
    [HttpTrigger("sessions/{id}", HttpVerb.Delete), Writes<Session>]
    public static async Task<FunctionResponse> EndSessionAsync(
        string id,
        ClaimsPrincipal user,
        FunctionContext context
    )
    {
        var session = await context.GetAsync(Session.KeyOf(id));
        if (session?.User != user.Identity!.Name)
        {
            return FunctionResponse.Problem(404, "There is no such session.");
        }

        await context.DeleteAsync(Session.KeyOf(id));
        return FunctionResponse.Empty(204);
    }

    /// <summary>Returns whether there is a user with this name. For other functions.</summary>
    [RpcTrigger, Function("exists"), Reads<User>]
    public static async Task<bool> ExistsAsync(string name, FunctionContext context) =>
        await context.GetAsync(User.KeyOf(name)) is not null;

    private bool IsRight(string password, User user) =>
        passwords.VerifyHashedPassword(user, user.PasswordHash, password)
        != PasswordVerificationResult.Failed;

    private async Task<FunctionResponse> StartSessionAsync(
        User user,
        string? origin,
        string? device,
        FunctionContext context
    )
    {
        var token = SessionCookie.NewToken();
        var now = time.GetUtcNow();
        var session = new Session(SessionCookie.IdOf(token), user.Name, device ?? "", now, now);
        await context.SaveAsync(session, SessionCookie.Lifetime);
        return FunctionResponse
            .Json(new Me(user.Name))
            .WithHeader("Set-Cookie", SessionCookie.Header(token, origin));
    }

    private static ValueTask<List<Session>> SessionsAsync(string user, FunctionContext context) =>
        context.Query<Session>().Where(Session.By.User == user).AllAsync().ToListAsync();

    private static string SessionOf(ClaimsPrincipal user) =>
        user.FindFirstValue(SessionHandler.SessionClaim)!;
}
