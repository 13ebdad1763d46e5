using Waverless.Binary;

namespace Waverless.Outputs;

/// <summary>The items of one commit. Part of the disk format.</summary>
/// <param name="After">Position of the preceding item.</param>
/// <param name="Writer">Identifies the attempt.</param>
/// <param name="Attempt">Number of the attempt, if the work is a job.</param>
/// <param name="Step">See <see cref="WorkOutputItem.Step"/>.</param>
/// <param name="HasReset">Whether a reset precedes the texts.</param>
/// <param name="Texts">The appended items.</param>
/// <param name="IsAtomic">Whether the run commits its own result. False if the field is absent.</param>
internal sealed record OutputChunk(
    uint After,
    ulong Writer,
    int Attempt,
    long Step,
    bool HasReset,
    IReadOnlyList<string> Texts,
    bool IsAtomic
)
{
    public uint Last => After + (uint)Texts.Count + (HasReset ? 1u : 0);

    public static OutputChunk Decode(ReadOnlyMemory<byte> value) =>
        BinaryFields.Read(
            value,
            reader => new OutputChunk(
                reader.ReadUInt32(),
                reader.ReadUInt64(),
                reader.ReadInt32(),
                reader.ReadInt64(),
                reader.ReadBoolean(),
                reader.ReadList(reader.ReadString),
                reader.BaseStream.ReadByte() == 1
            )
        );

    public byte[] Encode() =>
        BinaryFields.Write(writer =>
        {
            writer.Write(After);
            writer.Write(Writer);
            writer.Write(Attempt);
            writer.Write(Step);
            writer.Write(HasReset);
            writer.WriteList(Texts, writer.Write);
            writer.Write(IsAtomic);
        });

    public IEnumerable<WorkOutputItem> ToItems()
    {
        var position = After;
        if (HasReset)
        {
            yield return new(new(++position, Writer), WorkOutputKind.Reset, Step, "");
        }

        foreach (var text in Texts)
        {
            yield return new(new(++position, Writer), WorkOutputKind.Data, Step, text);
        }
    }
}
