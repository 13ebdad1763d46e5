using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

/// <summary>A job that a typed client has enqueued.</summary>
/// <typeparam name="T">Type of the job's result.</typeparam>
public sealed class JobHandle<T>
{
    private readonly FunctionCaller _caller;
    private readonly string _function;
    private readonly JsonTypeInfo<T>? _type;

    internal JobHandle(FunctionCaller caller, string function, string id, JsonTypeInfo<T>? type) =>
        (_caller, _function, Id, _type) = (caller, function, id, type);

    /// <summary>Id of the job, for <see cref="IJobs"/>.</summary>
    public string Id { get; }

    /// <summary>Waits until the job has ended, and returns its result.</summary>
    /// <param name="ct">Cancels the wait, but not the job.</param>
    /// <exception cref="InvocationRefusedException">
    /// The job has failed, was cancelled, or no longer exists.
    /// </exception>
    /// <exception cref="InvalidOperationException">Called from a function instead of host code.</exception>
    public async Task<T> GetResultAsync(CancellationToken ct = default)
    {
        CallerContext.Leave();
        _caller.EnsureHostCode("wait for a job");
        var job = await _caller.Resolve<IJobs>().WaitAsync(Id, ct);
        return job is { State: JobState.Succeeded }
            ? _caller.ReadAny(
                FunctionAddress.Parse(_function),
                job.Result ?? InvocationResult.Completed(),
                _type
            )
            : throw CallResponse.NoResult(
                $"job '{Id}' of '{_function}'",
                job?.State.ToString(),
                job?.Error
            );
    }
}
