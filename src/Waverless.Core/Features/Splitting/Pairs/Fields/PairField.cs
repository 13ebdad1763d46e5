namespace Waverless.Splitting.Pairs;

/// <summary>Converts the keys or values of pairs to their text in a line. Thread-safe.</summary>
/// <remarks>The text has no line end, and that of a key has no tab. Equal keys have the same text.</remarks>
internal abstract class PairField<T>
{
    public abstract void Write(T value, PooledList<byte> into);

    /// <summary>Reads a value. <see cref="PairFields.IsUnreadable"/> lists the exceptions.</summary>
    public abstract T Read(ReadOnlySpan<byte> text);
}
