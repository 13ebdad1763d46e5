using Waverless.Apps;

namespace Waverless.Invocations;

/// <summary>Takes part in the commits of runs whose functions have not used the plugin's feature.</summary>
internal interface ICommitPlugin : IPlugin
{
    /// <summary>Can attach an <see cref="ICommitParticipant"/> to an atomic run that has returned.</summary>
    void Enlist(InvocationRun run);
}

/// <summary>Enumerates the participants of a run's commit, in the order of their operations.</summary>
internal struct CommitParticipants(InvocationRun run)
{
    private const int KernelCount = 3;

    private readonly object[] _attached = run.Attached;
    private int _next = -1;

    public ICommitParticipant Current { get; private set; } = null!;

    public readonly CommitParticipants GetEnumerator() => this;

    public bool MoveNext()
    {
        while (_next < _attached.Length + KernelCount)
        {
            if (At(_next++) is { } participant)
            {
                Current = participant;
                return true;
            }
        }

        return false;
    }

    private readonly ICommitParticipant? At(int index) =>
        (index - _attached.Length) switch
        {
            < 0 => index < 0 ? run.Call.Participant : _attached[index] as ICommitParticipant,
            0 => run.Calls,
            1 => run.Attempt.ResultSlot,
            _ => run.Locks,
        };
}
