using System.Buffers.Binary;
using System.Text;

namespace Waverless.Scripts.Usage;

/// <summary>The usage of an app that is not confirmed to be in the store.</summary>
/// <param name="App">Name of the app.</param>
/// <param name="Pending">All unconfirmed usage.</param>
/// <param name="Sent">The part of <paramref name="Pending"/> that a commit may have added.</param>
/// <param name="Sequence">Sequence number of that commit.</param>
internal readonly record struct UsageEntry(
    string App,
    ScriptUsage Pending,
    ScriptUsage Sent,
    long Sequence
)
{
    /// <summary>The size of a sector, so that a power failure cannot tear an entry.</summary>
    public const int Bytes = 512;

    private const int SentAt = UsageStore.RecordBytes;
    private const int SequenceAt = 2 * UsageStore.RecordBytes;
    private const int AppAt = SequenceAt + sizeof(long);

    /// <summary>Returns null for a place that has not been written.</summary>
    public static UsageEntry? Read(ReadOnlySpan<byte> bytes) =>
        bytes.Length == Bytes && bytes.ContainsAnyExcept((byte)0)
            ? new(
                Encoding.UTF8.GetString(bytes[AppAt..].TrimEnd((byte)0)),
                UsageStore.Decode(bytes[..SentAt]),
                UsageStore.Decode(bytes[SentAt..SequenceAt]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[SequenceAt..])
            )
            : null;

    public void Write(Span<byte> bytes)
    {
        bytes.Clear();
        UsageStore.Encode(Pending, bytes);
        UsageStore.Encode(Sent, bytes[SentAt..]);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[SequenceAt..], Sequence);
        Encoding.UTF8.GetBytes(App, bytes[AppAt..]);
    }
}
