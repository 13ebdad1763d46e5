using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Async;

/// <summary>Kinds of events, numbered as in the canonical ABI.</summary>
internal enum EventCode
{
    None,
    Subtask,
    StreamRead,
    StreamWrite,
    FutureRead,
    FutureWrite,
    TaskCancelled,
}

internal readonly record struct GuestEvent(EventCode Code, uint Handle = 0, uint Payload = 0);

/// <summary>A subtask or the end of a stream or future, which reports its progress with events.</summary>
internal abstract class Waitable
{
    /// <summary>The result of a built-in whose operation ends with an event.</summary>
    internal const uint Blocked = uint.MaxValue;

    internal static WitResource HandleType { get; } =
        new UnknownResource("subtask, stream or future");

    /// <summary>0 until the guest has a handle.</summary>
    internal uint Handle { get; set; }

    internal WaitableSet? Set { get; private set; }

    internal bool HasEvent { get; private set; }

    /// <summary>Whether a task is waiting for the next event in a synchronous built-in.</summary>
    internal bool IsAwaited { get; private protected set; }

    private LinkedListNode<Waitable> Node => field ??= new(this);

    /// <summary>Moves the waitable to a set. Null removes it from its set.</summary>
    internal void Join(WaitableSet? set)
    {
        if (IsAwaited)
        {
            throw InSet();
        }

        Set?.Remove(Node);
        Set = set;
        set?.Add(HasEvent ? Node : null);
    }

    internal GuestEvent TakeEvent()
    {
        HasEvent = false;
        Node.List?.Remove(Node);
        return Deliver();
    }

    /// <summary>Traps if a synchronous built-in and a set could both receive the next event.</summary>
    internal void CheckUse(bool isAsync)
    {
        if (IsAwaited || (!isAsync && Set is not null))
        {
            throw InSet();
        }
    }

    /// <summary>Returns the next event's payload. An asynchronous built-in does not wait for it.</summary>
    internal Outcome Await(bool isAsync)
    {
        if (HasEvent || isAsync)
        {
            return HasEvent ? TakeEvent().Payload : Blocked;
        }

        IsAwaited = true;
        return new Suspension(
            () => HasEvent,
            _ =>
            {
                IsAwaited = false;
                return TakeEvent().Payload;
            }
        );
    }

    /// <summary>Makes an event available. <see cref="Deliver"/> creates it when the guest takes it.</summary>
    protected void Signal()
    {
        if (!HasEvent)
        {
            HasEvent = true;
            Set?.Signaled.AddLast(Node);
        }
    }

    protected abstract GuestEvent Deliver();

    private AbiException InSet() =>
        new($"handle {Handle} cannot be used synchronously while it is in a waitable set");
}

/// <summary>Waitables for any of which a task can wait.</summary>
internal sealed class WaitableSet
{
    private int _count;

    internal static WitResource HandleType { get; } = new UnknownResource("waitable set");

    /// <summary>The members that have an event, the oldest first.</summary>
    internal LinkedList<Waitable> Signaled { get; } = [];

    internal bool HasEvent => Signaled.Count > 0;

    /// <summary>Number of tasks that are waiting for the set.</summary>
    internal int Waiters { get; set; }

    /// <param name="signaled">The new member if it has an event. Otherwise null.</param>
    internal void Add(LinkedListNode<Waitable>? signaled)
    {
        _count++;
        if (signaled is not null)
        {
            Signaled.AddLast(signaled);
        }
    }

    internal void Remove(LinkedListNode<Waitable> member)
    {
        _count--;
        member.List?.Remove(member);
    }

    internal GuestEvent TakeEvent(bool isCancelled) =>
        isCancelled ? new(EventCode.TaskCancelled) : Signaled.First?.Value.TakeEvent() ?? default;

    internal void CheckUnused()
    {
        if (_count > 0 || Waiters > 0)
        {
            throw new AbiException(
                $"the waitable set still has {(_count > 0 ? "members" : "waiters")}"
            );
        }
    }
}
