using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Sends one request, and waits for its outcome.</summary>
/// <remarks>The workflow drops repetitions, so the request is sent again whenever it may be lost.</remarks>
internal sealed class RequestCall(
    NodeWorkflows workflows,
    IStorageEngine engine,
    FunctionAddress address,
    RequestEvent request,
    CancellationToken ct
)
{
    private Workflow? _status;
    private DateTimeOffset? _sentToRun;
    private RequestOutcome? _outcome;

    public async ValueTask<ReadOnlyMemory<byte>> RunAsync(string id)
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(id);
        var stored = await workflows.StoredIdOfAsync(address, id, ct);
        if (await AdvanceAsync(stored) is { } run)
        {
            var signal = RequestOutcome.SignalOf(stored, request.Id);
            await workflows.WaitAsync(run.Function, signal, () => AdvanceAsync(stored), ct);
        }

        return _outcome switch
        {
            null => throw new WorkflowRequestFailedException(
                WorkflowRequestFailure.NotFound,
                $"The workflow '{id}' of '{address}' does not exist, or its status has expired."
            ),
            _ when _outcome.Digest != request.Digest => throw new WorkflowRequestFailedException(
                WorkflowRequestFailure.Invalid,
                $"The workflow '{id}' of '{address}' has received the request id '{request.Id}' with "
                    + "another name or other data. Give each request its own id."
            ),
            { Failure: { } reason } => throw new WorkflowRequestFailedException(
                reason,
                Encoding.UTF8.GetString(_outcome.Body.Span)
            ),
            _ => _outcome.Body,
        };
    }

    /// <summary>Returns the run that can still reply. Null if the wait is over.</summary>
    private async ValueTask<Workflow?> AdvanceAsync(string id)
    {
        try
        {
            // The status comes first, so that the end of a run cannot hide its last reply.
            if (await workflows.FindStoredAsync(address, id, ct) is not { } run)
            {
                return null;
            }

            var location = workflows.LocationOf(run.Function, id);
            _outcome =
                await RequestOutcome.ReadAsync(
                    new(engine, run.HomeIn(location.Layout)),
                    run,
                    request.Id,
                    ct
                ) ?? (run.HasEnded ? RequestOutcome.Unanswered(request, run, cause: null) : null);
            _status = _outcome is null ? run : null;

            // A replaced run has stored an outcome for each request that it has received.
            if (_outcome is null && _sentToRun != run.CreatedAt)
            {
                var input = new WorkflowInput(WorkflowInputKind.Event, Name: request.EventName);
                var message = WorkflowMessage.Create($"{address}", run.Id, input, request.Payload);
                await workflows.TryCommitAsync(
                    location.Directory,
                    new(),
                    [WorkflowMessage.InFlowOf(run, message)],
                    ct
                );
                _sentToRun = run.CreatedAt;
            }
        }
        catch (StorageException failure)
            when (failure.Error == StorageError.Unavailable && _status is not null)
        {
            // The owner of the partition restarts or changes, and keeps the request.
        }

        return _status;
    }
}
