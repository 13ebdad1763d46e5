namespace Waverless.Binary;

/// <summary>Holds the bytes of a record, so that their content decides the record's equality.</summary>
internal readonly record struct ComparedBytes(ReadOnlyMemory<byte> Value)
{
    public bool Equals(ComparedBytes other) => Value.Span.SequenceEqual(other.Value.Span);

    public override int GetHashCode() => Value.Length;
}
