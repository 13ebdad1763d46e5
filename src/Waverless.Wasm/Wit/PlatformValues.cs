using Waverless.Kv;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Converts the optional values and lists of the platform's interfaces.</summary>
internal static class PlatformValues
{
    /// <summary>Returns an optional field of an optional record.</summary>
    internal static WitValue OptionAt(this WitValue options, int index) =>
        options.IsSome ? options.Payload[index] : WitValue.None;

    internal static string ToText(this WitValue text) => GuestArguments.Text(text.Span, "string");

    internal static long ToNumber(this WitValue number) => long.CreateSaturating(number.U64);

    internal static string? TextOrNull(this WitValue option) =>
        option.IsSome ? option.Payload.ToText() : null;

    internal static long? NumberOrNull(this WitValue option) =>
        option.IsSome ? option.Payload.ToNumber() : null;

    internal static int? CaseOrNull(this WitValue option) =>
        option.IsSome ? option.Payload.Case : null;

    internal static KvKey? KeyOrNull(this WitValue option) =>
        option.IsSome ? GuestArguments.Key(option.Payload.Span) : default(KvKey?);

    internal static bool IsTrue(this WitValue option) => option.IsSome && option.Payload.Bool;

    internal static WitValue Option(ReadOnlyMemory<byte>? bytes) =>
        bytes is { } some ? WitValue.Some(WitValue.Bytes(some)) : WitValue.None;

    internal static WitValue Pairs(IEnumerable<KeyValuePair<string, string>> pairs) =>
        WitValue.List([.. pairs.Select(pair => WitValue.Record(pair.Key, pair.Value))]);
}
