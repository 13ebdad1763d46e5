using System.Collections.Immutable;
using Waverless.History;
using Waverless.Kv;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>The state that most runs do not need. A run creates it on first use.</summary>
internal sealed class RareState
{
    public long FetchedBytes;
    private object[] _attached = [];
    private InvocationLog? _log;
    private HeldLocks? _locks;

    public object[] Attached => Volatile.Read(ref _attached);

    public ref InvocationLog? Log => ref _log;

    public ref HeldLocks? Locks => ref _locks;

    public RunHolds? Holds { get; set; }

    public CallLog? Calls { get; set; }

    public EarlyRead? EarlyRead { get; set; }

    public Action<KvBatch>? CheckLoops { get; set; }

    public TimeSpan IdleTime { get; set; }

    public bool DiscardsEffects { get; set; }

    public T? Find<T>()
        where T : class => FindIn<T>(Attached);

    /// <summary>Returns the state of a type, after adding it if there is none. Thread-safe.</summary>
    /// <remarks>An <see cref="ICommitParticipant"/> then takes part in the run's commit.</remarks>
    public T Attach<T>(T state)
        where T : class
    {
        ImmutableInterlocked.Update(
            ref _attached,
            static (all, added) => FindIn<T>(all) is null ? [.. all, added] : all,
            state
        );
        return Find<T>() ?? state;
    }

    /// <summary>Removes and returns the state of a type. Null if there is none. Thread-safe.</summary>
    public T? Detach<T>()
        where T : class =>
        Find<T>() is { } state
        && ImmutableInterlocked.Update(
            ref _attached,
            static (all, removed) =>
                Array.IndexOf(all, removed) is >= 0 and var at
                    ? [.. all[..at], .. all[(at + 1)..]]
                    : all,
            (object)state
        )
            ? state
            : null;

    private static T? FindIn<T>(object[] all)
        where T : class
    {
        foreach (var state in all)
        {
            if (state is T found)
            {
                return found;
            }
        }

        return null;
    }
}
