using Waverless.Compatibility;

namespace Waverless.Hosting;

/// <summary>
/// Applies a host's rule for read-only members to the process until the host is disposed. The rule cannot
/// belong to one host, because methods such as <c>ReadJson</c> have none.
/// </summary>
internal sealed class MemberRuleClaim : IDisposable
{
    private static readonly HashSet<MemberRuleClaim> Claims = [];
    private static readonly Lock Gate = new();

    /// <exception cref="InvalidOperationException">Another host has the other rule.</exception>
    public MemberRuleClaim(Behaviors behaviors)
    {
        if (AppContext.TryGetSwitch(ReadOnlyMembers.SkipSwitch, out _))
        {
            return;
        }

        lock (Gate)
        {
            if (Claims.Count > 0 && ReadOnlyMembers.AreSkipped != behaviors.SkipReadOnlyMembers)
            {
                throw new InvalidOperationException(
                    "A host with 'Waverless:Defaults' 1.0 cannot share its process with a host of another "
                        + "level, because they read get-only members differently. Use one level, dispose the "
                        + $"other host first, or set the runtime option '{ReadOnlyMembers.SkipSwitch}' "
                        + "to true or false."
                );
            }

            Claims.Add(this);
            ReadOnlyMembers.AreSkipped = behaviors.SkipReadOnlyMembers;
        }
    }

    public void Dispose()
    {
        lock (Gate)
        {
            Claims.Remove(this);
            ReadOnlyMembers.AreSkipped &= Claims.Count > 0;
        }
    }
}
