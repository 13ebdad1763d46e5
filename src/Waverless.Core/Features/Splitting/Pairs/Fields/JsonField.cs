using System.Text.Json.Serialization.Metadata;
using Waverless.Serialization;

namespace Waverless.Splitting.Pairs;

/// <summary>A record, tuple or collection, as the JSON that a payload would have.</summary>
internal sealed class JsonField<T>(JsonTypeInfo<T> type) : PairField<T>
{
    public override void Write(T value, PooledList<byte> into) =>
        JsonField.WriteOnOneLine(JsonCodec.Write(value, type, LossPolicy.RefuseStale), into);

    public override T Read(ReadOnlySpan<byte> text) => JsonCodec.Read(text, type)!;
}

/// <summary>Puts JSON into a line.</summary>
internal static class JsonField
{
    /// <summary>Omits tabs and line ends, which JSON has only between its tokens.</summary>
    public static void WriteOnOneLine(ReadOnlySpan<byte> json, PooledList<byte> into)
    {
        foreach (var piece in json.SplitAny("\t\r\n"u8))
        {
            into.AddRange(json[piece]);
        }
    }
}
