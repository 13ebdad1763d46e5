namespace Waverless.Events;

/// <summary>The place of one suspect in the <see cref="Isolation"/>.</summary>
/// <param name="rank">See <see cref="Suspicion.Rank"/>.</param>
/// <param name="limit">Returns the <see cref="Limit"/>. Called once, when the suspect is next.</param>
internal sealed class IsolationTurn((int, bool, int) rank, Func<TimeSpan> limit)
{
    private readonly Lazy<TimeSpan> _limit = new(limit);
    private readonly TaskCompletionSource<bool> _began = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource _ended = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    /// <summary>Longest wait for other events to end, and longest run alone.</summary>
    public TimeSpan Limit => _limit.Value;

    public (int, bool, int) Rank => rank;

    public bool IsGuest => rank is (int.MinValue, _, _);

    /// <summary>Whether the last process has ended during a turn of this suspect.</summary>
    public bool HasDiedInTurn => !IsGuest && rank is (_, false, _);

    /// <summary>Completes when the suspect may run, with whether no other event is running.</summary>
    public Task<bool> Began => _began.Task;

    public Task Ended => _ended.Task;

    /// <summary>Called if the run outlasts its turn, before other events start.</summary>
    public Func<Task> Expire { get; set; } = static () => Task.CompletedTask;

    /// <summary>Creates the turn of another node's suspect, which precedes all others.</summary>
    public static IsolationTurn OfGuest(long limitMs) =>
        new(
            (int.MinValue, false, 0),
            () => TimeSpan.FromMilliseconds(Math.Min(limitMs, int.MaxValue))
        );

    public void Begin(bool isAlone) => _began.SetResult(isAlone);

    public void End() => _ended.TrySetResult();
}
