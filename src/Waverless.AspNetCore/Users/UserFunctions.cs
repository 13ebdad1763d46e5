using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.AspNetCore.Tenancy;
using Waverless.Concurrency;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Jobs;

namespace Waverless.AspNetCore.Users;

/// <summary>The functions and jobs of one user, with the rules that apply over HTTP.</summary>
/// <remarks>Not thread-safe if the user has a request.</remarks>
public sealed class UserFunctions
{
    private readonly MappedRules _mapped;
    private readonly UserCaller _caller;

    internal UserFunctions(MappedRules mapped, UserCaller caller) =>
        (_mapped, _caller) = (mapped, caller);

    /// <summary>Returns the functions that the user may call or start. Policies see no arguments.</summary>
    /// <param name="ct">Cancels the wait until the node is ready.</param>
    public async ValueTask<IReadOnlyList<FunctionDescription>> ListAsync(
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        await using var scope = _mapped.CreateScope();
        List<FunctionDescription> allowed = [];
        foreach (var target in (await _mapped.OpenAsync(ct)).List())
        {
            var http = _caller.CreateContext(target, scope.ServiceProvider, ct);
            if (
                target.Description is { CanCall: true } or { CanStartJob: true }
                && target.IsReachableBy(_caller)
                && await target.AuthorizeAsync(_caller, http) is not null
            )
            {
                allowed.Add(target.Description);
            }
        }

        return allowed;
    }

    /// <summary>Calls a function and waits for its response.</summary>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="arguments">An object that matches <see cref="FunctionDescription.InputSchema"/>.</param>
    /// <param name="idempotencyKey">A key that belongs to the user. Null for none.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <returns>The result, with <see cref="InvocationStatus.PermissionDenied"/> for a denied user.</returns>
    public async ValueTask<InvocationResult> CallAsync(
        string function,
        JsonElement arguments = default,
        string? idempotencyKey = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        await using var scope = _mapped.CreateScope();
        try
        {
            var rules = await _mapped.OpenAsync(ct);
            EnterTenant(scope, ct);
            var request = await CreateRequestAsync(
                rules,
                function,
                arguments,
                new(idempotencyKey, RespondAsync: false),
                scope.ServiceProvider,
                ct
            );
            return WithoutDetails(rules, await rules.Calls.InvokeAsync(request, ct));
        }
        catch (InvocationRefusedException refused)
        {
            return AuthorizingInvoker.ResultOf(refused);
        }
    }

    /// <summary>Starts a job that belongs to the user.</summary>
    /// <inheritdoc cref="CallAsync" path="/param"/>
    /// <returns>The id of the job, which every node can read.</returns>
    /// <exception cref="InvocationRefusedException">The user is denied, or the job is rejected.</exception>
    public async ValueTask<string> StartJobAsync(
        string function,
        JsonElement arguments = default,
        string? idempotencyKey = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        await using var scope = _mapped.CreateScope();
        var rules = await _mapped.OpenAsync(ct);
        EnterTenant(scope, ct);
        var request = await CreateRequestAsync(
            rules,
            function,
            arguments,
            new(idempotencyKey, RespondAsync: true),
            scope.ServiceProvider,
            ct
        );
        return await rules.Node.Detached.EnqueueAsync(request, ct) switch
        {
            { Failure: { } failure } => throw new InvocationRefusedException(
                failure.Status,
                WithoutDetails(rules, failure).Error!
            )
            {
                Throttle = failure.Throttle,
            },
            { Job: { } id } => id.ToString(),
            _ => throw new InvocationRefusedException(
                InvocationStatus.IdempotencyKeyReused,
                $"The idempotency key was already used for a non-job message to '{function}'."
            ),
        };
    }

    /// <summary>Returns a job. Null if it does not exist, or if the user may not read it.</summary>
    /// <param name="id">Id of the job.</param>
    /// <param name="ct">Cancels the operation.</param>
    public async ValueTask<Job?> FindJobAsync(string id, CancellationToken ct = default)
    {
        CallerContext.Leave();
        var rules = await _mapped.OpenAsync(ct);
        if (await rules.Node.Jobs.FindAsync(id, ct) is not { } job)
        {
            return null;
        }

        await using var scope = _mapped.CreateScope();
        EnterTenant(scope, ct);
        var http = _caller.CreateContext(null, scope.ServiceProvider, ct);
        var (reader, isDenied) = await rules.AuthorizeReaderAsync(job, _caller, http);
        return reader is not null || (!isDenied && rules.IsOwner(job, _caller))
            ? JobStatusRoute.ForCaller(job, rules.Details.AreShownToAll)
            : null;
    }

    /// <summary>Cancels a job. Returns false if it has ended, or if the user cannot read it.</summary>
    /// <inheritdoc cref="FindJobAsync" path="/param"/>
    public async ValueTask<bool> CancelJobAsync(string id, CancellationToken ct = default)
    {
        CallerContext.Leave();
        var rules = await _mapped.OpenAsync(ct);
        return await FindJobAsync(id, ct) is not null && await rules.Node.Jobs.CancelAsync(id, ct);
    }

    private static InvocationResult WithoutDetails(
        FunctionRules rules,
        in InvocationResult result
    ) =>
        !result.IsCompleted
        && !rules.Details.AreShownToAll
        && StatusTable.Of(result.Status) is { Status: >= 500 } kind
            ? InvocationResult.Fail(result.Status, kind.Title)
            : result;

    private void EnterTenant(AsyncServiceScope scope, CancellationToken ct) =>
        _mapped.Tenants?.Enter(_caller.CreateContext(null, scope.ServiceProvider, ct));

    private async ValueTask<InvocationRequest> CreateRequestAsync(
        FunctionRules rules,
        string function,
        JsonElement arguments,
        RequestPreferences wishes,
        IServiceProvider scope,
        CancellationToken ct
    )
    {
        var target = FunctionAddress.TryParse(function, out var address)
            ? rules.Get(address)
            : throw new InvocationRefusedException(
                InvocationStatus.NotFound,
                $"'{function}' is not the address of a function; expected 'app/function'."
            );
        var http = _caller.CreateContext(target, scope, ct);
        Payload payload;
        try
        {
            payload = target.FindObstacle(wishes.RespondAsync) is { } obstacle
                ? throw new InvocationRefusedException(
                    InvocationStatus.NotCallable,
                    $"'{function}' cannot run for a user, because it {obstacle}."
                )
                : target.Arguments.Apply(arguments, http.Request);
        }
        catch (InvocationRefusedException)
        {
            // Only an authorized user may learn the parameters.
            _ = await target.AuthorizeAsync(_caller, http) ?? throw target.Denied();
            throw;
        }

        http.User =
            (target.IsReachableBy(_caller) ? await target.AuthorizeAsync(_caller, http) : null)
            ?? throw target.Denied();
        var refusal = new CallRefusal();
        http.Features.Set(refusal);
        return (_caller with { User = http.User }).Identify(identity =>
                rules.Calls.CreateRequest(http, identity, target, wishes, payload)
            ) ?? throw refusal.Reason!;
    }
}
