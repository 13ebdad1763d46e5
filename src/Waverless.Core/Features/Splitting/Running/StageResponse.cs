using System.Runtime.ExceptionServices;
using Waverless.Invocations;

namespace Waverless.Splitting;

/// <summary>Receives the response of a task while its function runs.</summary>
/// <param name="write">Passes a part of the response on.</param>
internal sealed class StageResponse(Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> write)
    : IResponseSink
{
    private ExceptionDispatchInfo? _failure;

    public bool IsNeeded => false;

    public bool HasStarted { get; private set; }

    public async ValueTask WriteAsync(
        string? contentType,
        ResponseHead? head,
        ReadOnlyMemory<byte> part,
        CancellationToken ct
    )
    {
        _failure?.Throw();
        HasStarted |= !part.IsEmpty;
        try
        {
            await write(part, ct);
        }
        catch (Exception failure)
        {
            _failure = ExceptionDispatchInfo.Capture(failure);
            throw;
        }
    }

    /// <summary>Adds the body that the function has returned. Throws if any part has failed.</summary>
    public ValueTask CompleteAsync(ReadOnlyMemory<byte> body, CancellationToken ct) =>
        HasStarted && !body.IsEmpty
            ? throw new InvocationRefusedException(
                InvocationStatus.Failed,
                "The response was replaced after a part of it was written. Let the failure reach the node."
            )
            : WriteAsync(null, null, body, ct);
}
