using System.Collections;
using Waverless.Runtime.Managed;

namespace Waverless.Splitting.Pairs;

/// <summary>The groups of a share as a .NET function receives them. Thread-safe.</summary>
/// <param name="share">The groups.</param>
/// <param name="keys">Reads the keys.</param>
/// <param name="values">Reads the values.</param>
/// <param name="isSensitive">Whether errors must not quote the data.</param>
internal sealed class TypedGroups<TKey, TValue>(
    GroupedShare share,
    PairField<TKey> keys,
    PairField<TValue> values,
    bool isSensitive
) : IEnumerable<IGrouping<TKey, TValue>>
{
    public IEnumerator<IGrouping<TKey, TValue>> GetEnumerator()
    {
        using var written = new PooledList<byte>();
        foreach (var group in share.ReadGroups())
        {
            yield return new Grouping(this, group, ReadKey(group, written));
        }
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private TKey ReadKey(KeyGroup group, PooledList<byte> written)
    {
        try
        {
            var key = keys.Read(group.Key);
            if (keys is TextField)
            {
                return key;
            }

            // The keys 7 and 007 would be two groups of one number.
            written.Clear();
            keys.Write(key, written);
            return written.Span.SequenceEqual(group.Key)
                ? key
                : throw new FormatException(
                    $"Equal keys meet only as '{PairLine.Excerpt(written.Span)}'."
                );
        }
        catch (Exception failure) when (PairFields.IsUnreadable(failure))
        {
            using var reader = new GroupReader(group);
            reader.TryRead(out var first);
            throw Unreadable("key", typeof(TKey), group.Key, first, failure);
        }
    }

    private bool TryReadValue(GroupReader reader, byte[] key, out TValue value)
    {
        var hasValue = reader.TryRead(out var text);
        try
        {
            value = hasValue ? values.Read(text) : default!;
            return hasValue;
        }
        catch (Exception failure) when (PairFields.IsUnreadable(failure))
        {
            throw Unreadable("value", typeof(TValue), key, text, failure);
        }
    }

    private Invocations.InvocationRefusedException Unreadable(
        string part,
        Type type,
        byte[] key,
        ReadOnlySpan<byte> value,
        Exception failure
    )
    {
        var line = isSensitive
            ? "a line"
            : $"the line '{PairLine.Excerpt(key)}\t{PairLine.Excerpt(value)}'";
        var reason =
            isSensitive || value.Length + key.Length > PairLine.PieceBytes
                ? ""
                : $" {failure.Message}";
        return PairLine.Refuse(
            $"The {part} of {line} cannot be read as {TypeText.Of(type)}.{reason} Use the types that the "
                + "previous function returns."
        );
    }

    private sealed class Grouping(TypedGroups<TKey, TValue> owner, KeyGroup group, TKey key)
        : IGrouping<TKey, TValue>
    {
        public TKey Key => key;

        public IEnumerator<TValue> GetEnumerator()
        {
            using var reader = new GroupReader(group);
            while (owner.TryReadValue(reader, group.Key, out var value))
            {
                yield return value;
            }
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
