using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;

namespace Waverless.Wasm.Components.Model;

/// <summary>Bytes whose address can change, such as a guest's memory.</summary>
internal interface IByteSource
{
    ReadOnlySpan<byte> Slice(uint offset, int length);
}

/// <summary>A value that is passed to or from a component. The declared type gives it its meaning.</summary>
/// <remarks>
/// Only lists, records and tuples allocate. Enums, variants, options and results are cases, numbered in the
/// order of declaration. Flags are a number whose lowest bit is the first flag. Use <c>default</c> for
/// no value. An argument is valid until the host function returns.
/// </remarks>
internal readonly struct WitValue
{
    private readonly object? _target;
    private readonly ulong _bits;

    // Up to eight nested cases, the outermost in the lowest byte, each as its index plus 1.
    private readonly ulong _cases;

    private WitValue(object? target, ulong bits = 0, ulong cases = 0) =>
        (_target, _bits, _cases) = (target, bits, cases);

    private WitValue(object source, uint offset, int length)
        : this(source, ((ulong)offset << 32) | (uint)length) { }

    internal static WitValue None => Variant(0);

    internal bool Bool => _bits != 0;

    /// <summary>The value of a <c>u8</c>, <c>u16</c>, <c>u32</c>, <c>char</c> or flags.</summary>
    internal uint U32 => (uint)_bits;

    internal ulong U64 => _bits;

    internal int S32 => (int)_bits;

    internal long S64 => (long)_bits;

    internal double F64 => BitConverter.UInt64BitsToDouble(_bits);

    /// <summary>The content of a <c>list&lt;u8&gt;</c>, or a string in UTF-8. Not a copy.</summary>
    internal ReadOnlySpan<byte> Span =>
        _target switch
        {
            null => default,
            IByteSource source => source.Slice((uint)(_bits >> 32), (int)_bits),
            byte[] array => array.AsSpan((int)(_bits >> 32), (int)_bits),
            MemoryManager<byte> manager => manager.GetSpan().Slice((int)(_bits >> 32), (int)_bits),
            _ => Encoding.UTF8.GetBytes((string)_target),
        };

    /// <summary>Decodes a string.</summary>
    internal string Text => _target as string ?? Encoding.UTF8.GetString(Span);

    /// <summary>The elements of a list, or the fields of a record or tuple.</summary>
    internal ReadOnlySpan<WitValue> Items =>
        ((WitValue[]?)_target).AsSpan((int)(_bits >> 32), (int)_bits);

    /// <summary>Index of the case. -1 if the value is not a case.</summary>
    internal int Case => (byte)_cases - 1;

    internal bool IsSome => Case == 1;

    internal bool IsOk => Case == 0;

    /// <summary>The payload of the case.</summary>
    internal WitValue Payload => new(_target, _bits, _cases >> 8);

    /// <summary>The object from which the value was created.</summary>
    internal object? Target => _target;

    internal WitValue this[int index] => Items[index];

    public static implicit operator WitValue(bool value) => new(null, value ? 1UL : 0);

    public static implicit operator WitValue(int value) => new(null, (ulong)(long)value);

    public static implicit operator WitValue(uint value) => new(null, value);

    public static implicit operator WitValue(long value) => new(null, (ulong)value);

    public static implicit operator WitValue(ulong value) => new(null, value);

    /// <summary>Creates a string, or a <c>list&lt;u8&gt;</c> that holds the text in UTF-8.</summary>
    public static implicit operator WitValue(string value) => new(value);

    /// <summary>Creates a bool, number or char from the low bits of a core value.</summary>
    internal static WitValue Number(WitKind kind, ulong bits) =>
        kind switch
        {
            WitKind.Bool => bits == 0 ? 0 : 1,
            WitKind.S8 => (sbyte)bits,
            WitKind.U8 => (byte)bits,
            WitKind.S16 => (short)bits,
            WitKind.U16 => (ushort)bits,
            WitKind.S32 => (int)bits,
            WitKind.U32 or WitKind.F32 or WitKind.Char => (uint)bits,
            _ => (long)bits,
        };

    internal static WitValue Float64(double value) =>
        new(null, BitConverter.DoubleToUInt64Bits(value));

    /// <summary>Creates a <c>list&lt;u8&gt;</c>, or a string from UTF-8, without copying.</summary>
    /// <remarks>
    /// The bytes are copied to the guest before any other host function runs, so a buffer can be reused by
    /// the next call. In a string, invalid UTF-8 becomes U+FFFD.
    /// </remarks>
    internal static WitValue Bytes(ReadOnlyMemory<byte> bytes) =>
        MemoryMarshal.TryGetArray(bytes, out var array)
            ? new(array.Array!, (uint)array.Offset, array.Count)
        : MemoryMarshal.TryGetMemoryManager(
            bytes,
            out MemoryManager<byte>? manager,
            out var start,
            out _
        )
            ? new(manager, (uint)start, bytes.Length)
        : Bytes(bytes.ToArray());

    internal static WitValue Bytes(in ReadOnlySequence<byte> bytes) =>
        Bytes(bytes.IsSingleSegment ? bytes.First : bytes.ToArray());

    internal static WitValue Bytes(IByteSource source, uint offset, int length) =>
        new(source, offset, length);

    /// <summary>Creates a list of anything other than <c>u8</c>.</summary>
    internal static WitValue List(params WitValue[] items) => new(items, 0U, items.Length);

    /// <summary>Creates a list, record or tuple from a part of an array that several values share.</summary>
    internal static WitValue Slice(WitValue[] items, int start, int count) =>
        new(items, (uint)start, count);

    /// <summary>Creates a record or a tuple.</summary>
    internal static WitValue Record(params WitValue[] fields) => List(fields);

    /// <summary>Gives the guest a new handle for an object.</summary>
    internal static WitValue Own(object resource) => new(resource);

    /// <summary>Creates a case of a variant or an enum.</summary>
    internal static WitValue Variant(int index, WitValue payload = default) =>
        new(payload._target, payload._bits, checked((payload._cases * 256) + (byte)(index + 1)));

    internal static WitValue Some(WitValue value) => Variant(1, value);

    internal static WitValue Option(string? text) => text is null ? None : Some(text);

    internal static WitValue Ok(WitValue value = default) => Variant(0, value);

    internal static WitValue Error(WitValue error = default) => Variant(1, error);

    /// <summary>Disposes the resources, streams and futures of a value that no guest will receive.</summary>
    internal void Release()
    {
        if (_target is WitValue[])
        {
            foreach (var item in Items)
            {
                item.Release();
            }
        }
        else if (_target is IDisposable owned and not MemoryManager<byte>)
        {
            owned.Dispose();
        }
    }

    /// <summary>Returns the object of an owned or borrowed handle.</summary>
    internal T As<T>()
        where T : class => (T)_target!;
}
