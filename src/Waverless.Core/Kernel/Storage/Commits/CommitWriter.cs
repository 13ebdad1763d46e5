using System.Text;
using Waverless.Apps;
using Waverless.Binary;

namespace Waverless.Kv;

/// <summary>Identifies the invocation that made a commit, as stored in the change log.</summary>
/// <param name="Invocation">Id of the invocation.</param>
/// <param name="Function">Address of the function.</param>
internal readonly record struct CommitWriter(HistoryId Invocation, FunctionAddress Function)
{
    /// <summary>
    /// Decodes the bytes that <see cref="PlatformOperations.SetWriter"/> wrote. Returns null if they are
    /// invalid.
    /// </summary>
    public static CommitWriter? Decode(ReadOnlySpan<byte> encoded) =>
        Leb128.TryRead(ref encoded, out var node)
        && Leb128.TryRead(ref encoded, out var boot)
        && Leb128.TryRead(ref encoded, out var number)
        && FunctionAddress.TryParse(Encoding.UTF8.GetString(encoded), out var function)
            ? new CommitWriter(new HistoryId((uint)node, (long)boot, number), function)
            : null;
}
