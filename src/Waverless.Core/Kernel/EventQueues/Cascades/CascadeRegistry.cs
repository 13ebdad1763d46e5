using System.Collections.Concurrent;
using Waverless.Invocations;

namespace Waverless.Events;

/// <summary>
/// Tracks cascades for the callers on this node. A cascade consists of all events that one call
/// causes.
/// </summary>
/// <remarks>
/// Each event is reported when it is created and again when it ends. The two reports can come from
/// different nodes and arrive in either order.
/// </remarks>
/// <param name="nodeId">Id of this node.</param>
/// <param name="bootId">Identifies the current process of the node.</param>
/// <param name="time">Clock of the node.</param>
/// <param name="reporter">
/// Sends reports about cascades to the nodes whose callers wait for them. Null on a single node.
/// </param>
internal sealed class CascadeRegistry(
    uint nodeId,
    ulong bootId,
    TimeProvider time,
    ICascadeReporter? reporter
)
{
    private readonly ConcurrentDictionary<ulong, Cascade> _open = new();
    private readonly ConcurrentDictionary<ulong, AwaitedWrite> _writes = new();
    private ulong _lastId;
    private volatile bool _stopped;

    public Cascade Begin()
    {
        var id = Interlocked.Increment(ref _lastId);
        var cascade = new Cascade(new CascadeRef(nodeId, bootId, id, 0), time);
        _open[id] = cascade;
        return cascade;
    }

    public AwaitedWrite BeginWrite()
    {
        var id = Interlocked.Increment(ref _lastId) | CascadeRef.WriteFlag;
        return _writes[id] = new AwaitedWrite(new CascadeRef(nodeId, bootId, id, 0));
    }

    public void Close(AwaitedWrite write) => _writes.TryRemove(write.Root.Id, out _);

    /// <summary>Passes the result of an event's run to a writer that waits for it.</summary>
    public void Responded(in CascadeRef of, in InvocationResult result)
    {
        if (!of.WantsResponse)
        {
            return;
        }

        var passed =
            result.Body.Length <= AwaitedWrite.ResponseBytesMax
                ? result
                : InvocationResult.Fail(
                    InvocationStatus.Failed,
                    $"The function ran, but its response exceeds {AwaitedWrite.ResponseBytesMax} bytes."
                );
        if (IsRemote(of))
        {
            reporter!.Responded(of, passed);
        }
        else
        {
            FindWrite(of)?.Responded(passed);
        }
    }

    /// <summary>Removes a cascade after its caller has stopped waiting.</summary>
    public void Close(Cascade cascade) => _open.TryRemove(cascade.Root.Id, out _);

    /// <summary>
    /// Waits until a cascade has finished, the token is cancelled or the node stops.
    /// </summary>
    public async ValueTask WaitAsync(Cascade cascade, CancellationToken ct)
    {
        if (_stopped)
        {
            return;
        }

        await using var registration = ct.UnsafeRegister(
            static state => ((Cascade)state!).StopWaiting(),
            cascade
        );

        // Cancellation uses the callback above instead of Task.WaitAsync, which would continue on the
        // thread pool and not on the node's scheduler.
        await cascade.Completion;
    }

    /// <summary>
    /// Ends all waits. Called when the node stops, because no more events start then.
    /// </summary>
    public void Stop()
    {
        _stopped = true;
        foreach (var cascade in _open.Values)
        {
            cascade.StopWaiting();
        }
    }

    /// <summary>
    /// Returns whether a caller may be waiting for a cascade. An id of 0 means that no caller waits.
    /// A caller on another node is assumed to be still waiting.
    /// </summary>
    public bool IsAwaited(in CascadeRef cascade) =>
        IsRemote(cascade) || Find(cascade) is not null || FindWrite(cascade) is not null;

    public void Created(in CascadeRef of, EventId id)
    {
        if (IsRemote(of))
        {
            reporter!.Created(of, id);
        }
        else
        {
            Find(of)?.Created(id);
        }
    }

    public void Ended(in CascadeRef of, EventId id, bool failed)
    {
        if (IsRemote(of))
        {
            reporter!.Ended(of, id, failed);
        }
        else
        {
            Find(of)?.Ended(id, of.Depth, failed);
            FindWrite(of)?.Ended(id, failed);
        }
    }

    /// <summary>
    /// Records that a cascade has sent delayed messages. Each of these messages starts a new cascade
    /// when it runs.
    /// </summary>
    public void Deferred(in CascadeRef of, int count)
    {
        if (IsRemote(of))
        {
            reporter!.Deferred(of, count);
        }
        else
        {
            Find(of)?.Deferred(count);
        }
    }

    /// <summary>
    /// Records that an event was not stored, because an event with the same idempotency key exists.
    /// </summary>
    public void Dropped(in CascadeRef of, EventId id)
    {
        if (IsRemote(of))
        {
            reporter!.Dropped(of, id);
        }
        else
        {
            Find(of)?.Dropped(id);
        }
    }

    private bool IsRemote(in CascadeRef of) =>
        of.Id != 0
        && of.RootNode != nodeId
        && reporter is not null
        && ((of.Id & CascadeRef.WriteFlag) == 0 || of.WantsResponse);

    private AwaitedWrite? FindWrite(in CascadeRef of) =>
        of.WantsResponse && of.RootNode == nodeId && of.BootId == bootId
            ? _writes.GetValueOrDefault(of.Id)
            : null;

    private Cascade? Find(in CascadeRef of) =>
        of.Id != 0
        && of.RootNode == nodeId
        && of.BootId == bootId
        && _open.TryGetValue(of.Id, out var cascade)
            ? cascade
            : null;
}
