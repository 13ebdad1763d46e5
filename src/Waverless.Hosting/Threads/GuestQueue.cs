using System.Runtime.InteropServices;
using Waverless.Concurrency;

namespace Waverless.Hosting.Threads;

/// <summary>Decides which work gets a guest thread. Not thread-safe.</summary>
/// <remarks>
/// A guest that waits keeps its thread, so some functions can take all regular threads for a long time.
/// Other functions then get spare threads. A function's allowance shrinks with the number of free spare
/// threads, which keeps some free. A thread that becomes free goes to the function that has the fewest.
/// </remarks>
/// <param name="regularMax">Threads for any work.</param>
/// <param name="spareMax">Further threads for functions that have few.</param>
internal sealed class GuestQueue(int regularMax, int spareMax)
{
    /// <summary>A function's allowance is the number of free spare threads divided by this.</summary>
    private const int AllowanceDivisor = 16;

    private readonly Dictionary<ThreadShare, Group> _groups = [];
    private readonly Dictionary<string, int> _sparesOfApps = [];
    private readonly Stack<Group> _unused = [];
    private readonly List<Group> _deferring = [];
    private readonly Queue<Ticket> _ready = [];
    private int _admitted;

    /// <summary>Number of work items that have not started.</summary>
    public int Length { get; private set; }

    /// <summary>Number of work items that may start.</summary>
    public int Ready => _ready.Count;

    /// <summary>Number of regular threads, plus the spare threads that work has been given.</summary>
    public int ThreadsAllowed => Math.Max(regularMax, _admitted);

    public void Enqueue(IThreadWork work)
    {
        var share = work.Share;
        ref var slot = ref CollectionsMarshal.GetValueRefOrAddDefault(_groups, share, out _);
        var group = slot ??= _unused.TryPop(out var unused) ? unused : new();
        group.Share = share;
        Length++;
        if (group.Deferred is not null)
        {
            group.Deferred.Enqueue(work);
        }
        else if (CanAdmit(group))
        {
            Admit(group, work);
        }
        else
        {
            group.Deferred = new([work]);
            _deferring.Add(group);
        }
    }

    /// <summary>Takes work that may start. The caller passes the ticket to <see cref="End"/> later.</summary>
    public Ticket Dequeue()
    {
        Length--;
        return _ready.Dequeue();
    }

    /// <summary>Frees the thread of finished work. Ignores the default ticket.</summary>
    public void End(ref Ticket ticket)
    {
        if (ticket.Group is not { } group)
        {
            return;
        }

        if (ticket.IsSpare && --_sparesOfApps[group.Share.App] == 0)
        {
            _sparesOfApps.Remove(group.Share.App);
        }

        ticket = default;
        _admitted--;
        if (--group.Admitted == 0 && group.Deferred is null)
        {
            _groups.Remove(group.Share);
            if (_unused.Count < regularMax)
            {
                _unused.Push(group);
            }
        }

        while (FindNext() is { Deferred: { } deferred } next)
        {
            Admit(next, deferred.Dequeue());

            // Functions with the same number of threads alternate.
            _deferring.Remove(next);
            if (deferred.Count > 0)
            {
                _deferring.Add(next);
            }
            else
            {
                next.Deferred = null;
            }
        }
    }

    private Group? FindNext()
    {
        Group? next = null;
        foreach (var group in _deferring)
        {
            if ((next is null || group.Admitted < next.Admitted) && CanAdmit(group))
            {
                next = group;
            }
        }

        return next;
    }

    private bool CanAdmit(Group group)
    {
        if (_admitted < regularMax)
        {
            return true;
        }

        // Events leave spare threads to calls, and calls leave some to the requests of waiting guests.
        var share = group.Share;
        var usable =
            share.Depth > 0 ? spareMax
            : share.IsEvents ? spareMax - (spareMax / 4)
            : spareMax - (spareMax / 8);
        var free = regularMax + usable - _admitted;
        if (share == default || group.Admitted * AllowanceDivisor >= Math.Min(free, regularMax))
        {
            return false;
        }

        // An app gets a quarter of the spare threads, or half for the first threads of its functions.
        return share.Depth > 0
            || _sparesOfApps.GetValueOrDefault(share.App) * (group.Admitted == 0 ? 2 : 4)
                < spareMax;
    }

    private void Admit(Group group, IThreadWork work)
    {
        var isSpare = _admitted++ >= regularMax;
        if (isSpare)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(_sparesOfApps, group.Share.App, out _)++;
        }

        group.Admitted++;
        _ready.Enqueue(new(work, group, isSpare));
    }

    /// <summary>Work that has been given a thread.</summary>
    internal readonly record struct Ticket(IThreadWork Work, Group? Group, bool IsSpare);

    /// <summary>The work of one share.</summary>
    internal sealed class Group
    {
        public ThreadShare Share { get; set; }

        /// <summary>Number of work items that are ready or running.</summary>
        public int Admitted { get; set; }

        /// <summary>Work that waits for a thread. Null if there is none.</summary>
        public Queue<IThreadWork>? Deferred { get; set; }
    }
}
