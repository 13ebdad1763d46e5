using System.ComponentModel;

namespace Waverless.Kv;

/// <summary>
/// Identifies a commit that may be sent more than once. The store applies each command id only
/// once. The default value means that the commit is never repeated.
/// </summary>
/// <param name="Client">Random id of the writer. 0 only in the default value.</param>
/// <param name="Sequence">Counter that the writer increases for each commit.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct CommandId(ulong Client, ulong Sequence)
{
    /// <summary>Whether the id is set, so that the commit can safely be sent again.</summary>
    public bool IsPresent => Client != 0;
}
