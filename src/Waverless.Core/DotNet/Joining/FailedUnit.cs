using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>Keeps a run from committing the first changes of a joined unit of work that has thrown.</summary>
internal sealed class FailedUnit(Invocation call, Exception failure) : ICommitParticipant
{
    // A batch has already discarded the changes of an event that failed.
    public bool NeedsCommit => call.Batch is not { HasFailed: true, Pending.Count: 1 };

    /// <summary>Throws if the code of a run has caught the exception of a joined unit of work.</summary>
    public static void ThrowIfIn(IInvocationHost? host) =>
        (host as InvocationHost)?.Run.Find<FailedUnit>()?.Prepare(default);

    public void Prepare(in InvocationResult result)
    {
        if (NeedsCommit)
        {
            throw new InvocationRefusedException(
                InvocationStatus.Failed,
                $"'{call.Address}' was rolled back, because a unit of work in its transaction threw "
                    + $"{failure.GetType().Name}. Rethrow the exception, or catch it inside the unit."
            );
        }
    }
}
