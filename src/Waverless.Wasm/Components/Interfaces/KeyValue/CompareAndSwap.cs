using Waverless.Kv;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.KeyValue;

/// <summary>The resource <c>cas</c>: a key with the value and revision that the guest has seen.</summary>
internal sealed class CompareAndSwap : WasiResource
{
    private readonly KvRead _read;
    private readonly byte[] _value;

    internal CompareAndSwap(GuestContext guest, KvKey key)
    {
        _read = Bucket.Read(guest, key.Span, out var value);
        Hold(guest, key.Span.Length + _read.Length);
        (Key, _value) = (key, value.Span.ToArray());
    }

    internal KvKey Key { get; }

    internal WitValue Current =>
        _read.Found ? WitValue.Some(WitValue.Bytes(_value)) : WitValue.None;

    // The values are compared too, because the writes of a transaction have no revisions yet.
    internal bool TrySwap(GuestContext guest, ReadOnlySpan<byte> value) =>
        Bucket.Read(guest, Key.Span, out var current) == _read
        && current.Span.SequenceEqual(_value)
        && Bucket.TryReplace(guest, Key, _read, value);
}
