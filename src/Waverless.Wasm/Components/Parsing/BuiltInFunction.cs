using System.Text.Json;
using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Parsing;

/// <summary>The built-ins of the asynchronous ABI, with their codes in the binary format.</summary>
internal enum BuiltIn
{
    TaskCancel = 0x05,
    SubtaskCancel = 0x06,
    TaskReturn = 0x09,
    ContextGet = 0x0a,
    ContextSet = 0x0b,
    ThreadYield = 0x0c,
    SubtaskDrop = 0x0d,
    StreamNew = 0x0e,
    StreamRead = 0x0f,
    StreamWrite = 0x10,
    StreamCancelRead = 0x11,
    StreamCancelWrite = 0x12,
    StreamDropReadable = 0x13,
    StreamDropWritable = 0x14,
    FutureNew = 0x15,
    FutureRead = 0x16,
    FutureWrite = 0x17,
    FutureCancelRead = 0x18,
    FutureCancelWrite = 0x19,
    FutureDropReadable = 0x1a,
    FutureDropWritable = 0x1b,
    WaitableSetNew = 0x1f,
    WaitableSetWait = 0x20,
    WaitableSetPoll = 0x21,
    WaitableSetDrop = 0x22,
    WaitableJoin = 0x23,
    BackpressureInc = 0x24,
    BackpressureDec = 0x25,
    StreamForward = 0x2e,
    FutureForward = 0x2f,
}

/// <summary>A core function that the asynchronous ABI provides.</summary>
internal sealed record BuiltInFunction(BuiltIn Kind, CanonicalOptions Options)
{
    /// <summary>The stream, the future or the task's result. Null if there is none.</summary>
    internal GuestType? Type { get; init; }

    internal bool IsCancellable { get; init; }

    /// <summary>Index of the context slot.</summary>
    internal uint Slot { get; init; }

    /// <summary>Whether the built-in is for a stream or a future. Null for the others.</summary>
    internal WitKind? ChannelKind =>
        Kind switch
        {
            (>= BuiltIn.StreamNew and < BuiltIn.FutureNew) or BuiltIn.StreamForward =>
                WitKind.Stream,
            (>= BuiltIn.FutureNew and <= BuiltIn.FutureDropWritable) or BuiltIn.FutureForward =>
                WitKind.Future,
            _ => null,
        };

    /// <summary>The name in the specification, such as <c>stream.cancel-read</c>.</summary>
    internal string Name
    {
        get
        {
            var words = JsonNamingPolicy.KebabCaseLower.ConvertName(Kind.ToString());
            var dot = Kind is >= BuiltIn.WaitableSetNew and <= BuiltIn.WaitableSetDrop
                ? words.LastIndexOf('-')
                : words.IndexOf('-', StringComparison.Ordinal);
            return $"{words[..dot]}.{words[(dot + 1)..]}";
        }
    }
}
