using System.Buffers;
using System.Diagnostics;
using Waverless.Concurrency;

namespace Waverless.Messaging.Memory;

/// <summary>
/// The queue of one-way messages from one node to another. One-way messages are handled in order,
/// one at a time. The number of unhandled one-way messages is limited. The caller must hold the
/// network's lock.
/// </summary>
internal sealed class PostLane(MemoryTransport from, MemoryTransport to)
{
    private readonly Queue<TaskCompletionSource<bool>> _waiting = new();
    private readonly Queue<(ushort Kind, byte[] Body, ActivityContext Trace)> _arrived = new();
    private int _inFlight;
    private bool _isDraining;
    private bool _isClosed;

    public MemoryTransport To => to;

    /// <summary>Waits for a free slot in the queue. Returns false if the queue was closed.</summary>
    public Task<bool> EnterAsync()
    {
        if (_isClosed)
        {
            return Task.FromResult(false);
        }

        if (_inFlight < from.Options.PostsMax)
        {
            _inFlight++;
            return Task.FromResult(true);
        }

        var waiter = new TaskCompletionSource<bool>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        _waiting.Enqueue(waiter);
        return waiter.Task;
    }

    /// <summary>
    /// Takes a queue slot without waiting. Used when the simulated network duplicates a one-way message.
    /// </summary>
    public void EnterDuplicate() => _inFlight++;

    /// <summary>Waits until the queue grants a slot. Returns false if the wait is cancelled.</summary>
    public async ValueTask<bool> WaitForSlotAsync(Task<bool> slot, CancellationToken ct)
    {
        try
        {
            await slot.OrCancelledAsync(ct);
            return true;
        }
        catch (OperationCanceledException)
        {
            // The cancelled wait may still be granted a slot in the queue. If so, release the slot
            // immediately.
            _ = slot.ContinueWith(
                static (_, state) =>
                {
                    var lane = (PostLane)state!;
                    lock (lane.To.Network.Gate)
                    {
                        lane.Leave();
                    }
                },
                this,
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Current
            );
            return false;
        }
    }

    /// <summary>Releases a queue slot after a one-way message was handled, lost or cancelled.</summary>
    public void Leave()
    {
        while (_waiting.TryDequeue(out var next))
        {
            if (next.TrySetResult(true))
            {
                return;
            }
        }

        _inFlight--;
    }

    public void Receive(ushort kind, byte[] body, ActivityContext trace)
    {
        if (_isClosed)
        {
            return;
        }

        _arrived.Enqueue((kind, body, trace));
        if (!_isDraining)
        {
            _isDraining = true;
            to.Start(DrainAsync);
        }
    }

    public void Close()
    {
        _isClosed = true;
        _arrived.Clear();
        while (_waiting.TryDequeue(out var waiter))
        {
            waiter.TrySetResult(false);
        }
    }

    private async Task DrainAsync()
    {
        while (TryTake(out var message))
        {
            try
            {
                await to.Handler.OnPostAsync(from.Local.Id, message);
            }
            catch (Exception failure)
            {
                to.ReportFailure(failure);
            }

            lock (to.Network.Gate)
            {
                Leave();
            }
        }
    }

    private bool TryTake(out TransportMessage message)
    {
        lock (to.Network.Gate)
        {
            _isDraining = _arrived.TryDequeue(out var next);
            message = _isDraining
                ? new TransportMessage(
                    next.Kind,
                    new ReadOnlySequence<byte>(next.Body),
                    Trace: next.Trace
                )
                : default;
            return _isDraining;
        }
    }
}
