using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Canonical;

/// <summary>Reads and validates values in the canonical ABI.</summary>
internal readonly ref struct Lifter(IValueScope scope, GuestMemory memory)
{
    private readonly GuestMemory _memory = memory;
    private readonly ValueArena _values = scope.Values;

    /// <summary>Throws unless a range is aligned and inside the memory.</summary>
    internal static void Check(GuestMemory memory, uint address, long bytes, int alignment)
    {
        if ((address & (alignment - 1)) != 0 || (ulong)(address + bytes) > memory.Length)
        {
            throw BadRange(memory.Length, address, bytes, alignment);
        }
    }

    /// <summary>Reads a value from core values, or through a pointer if it needs too many of them.</summary>
    internal WitValue Lift(WitType type, ReadOnlySpan<RawValue> flat, int flatMax)
    {
        if (type.Flat.Length <= flatMax)
        {
            return Lift(type, flat);
        }

        Check(_memory, (uint)flat[0].I32, type.Size, type.Alignment);
        return Load(type, (uint)flat[0].I32);
    }

    private WitValue Lift(WitType type, ReadOnlySpan<RawValue> flat)
    {
        switch (type.Kind)
        {
            case WitKind.String or WitKind.List:
                return LoadList(type, (uint)flat[0].I32, (uint)flat[1].I32);
            case WitKind.Record or WitKind.Tuple:
                var record = _values.Allocate(type.Items.Length, out var fields);
                for (var index = 0; index < fields.Length; index++)
                {
                    var field = type.Items[index]!;
                    fields[index] = Lift(field, flat);
                    flat = flat[field.Flat.Length..];
                }

                return record;
            case >= WitKind.Variant and <= WitKind.Result:
                var payload = PayloadOf(type, (uint)flat[0].I32);
                return WitValue.Variant(
                    flat[0].I32,
                    payload is null ? default : Lift(payload, flat[1..])
                );
            default:
                return type.Size == sizeof(long) ? flat[0].I64 : Narrow(type, (uint)flat[0].I32);
        }
    }

    private WitValue Load(WitType type, uint address)
    {
        var bytes = _memory.Slice(address, (uint)type.Size);
        switch (type.Kind)
        {
            case WitKind.String or WitKind.List:
                var range = BinaryPrimitives.ReadUInt64LittleEndian(bytes);
                return LoadList(type, (uint)range, (uint)(range >> 32));
            case WitKind.Record or WitKind.Tuple:
                var record = _values.Allocate(type.Items.Length, out var fields);
                for (var index = 0; index < fields.Length; index++)
                {
                    fields[index] = Load(type.Items[index]!, address + (uint)type.Offsets[index]);
                }

                return record;
            case >= WitKind.Variant and <= WitKind.Result:
                return PayloadOf(type, bytes[0]) is { } payload
                    ? WitValue.Variant(bytes[0], Load(payload, address + (uint)type.Alignment))
                    : WitValue.Variant(bytes[0]);
            default:
                return type.Size switch
                {
                    1 => Narrow(type, bytes[0]),
                    2 => Narrow(type, BinaryPrimitives.ReadUInt16LittleEndian(bytes)),
                    4 => Narrow(type, BinaryPrimitives.ReadUInt32LittleEndian(bytes)),
                    _ => BinaryPrimitives.ReadUInt64LittleEndian(bytes),
                };
        }
    }

    internal WitValue LoadList(WitType type, uint address, uint count)
    {
        if (type.IsBytes || type.Kind == WitKind.String)
        {
            Check(_memory, address, count, 1);
            _values.CountBytes(count);
            return type.IsBytes || Utf8.IsValid(_memory.Slice(address, count))
                ? _values.Bytes(scope, address, (int)count)
                : throw new AbiException("a string is not valid UTF-8");
        }

        var element = type.Items[0]!;
        Check(_memory, address, (long)count * element.Size, element.Alignment);
        var list = _values.Allocate(count, out var items);
        foreach (ref var item in items)
        {
            item = Load(element, address);
            address += (uint)element.Size;
        }

        return list;
    }

    private WitValue Narrow(WitType type, uint bits) =>
        type.Kind switch
        {
            >= WitKind.Own => scope.LiftHandle(type, bits),
            WitKind.Char when !Rune.IsValid(bits) => throw new AbiException(
                "a char is not valid Unicode"
            ),
            WitKind.Flags => bits & (uint.MaxValue >> (32 - type.Names.Length)),
            _ => WitValue.Number(type.Kind, bits),
        };

    private static WitType? PayloadOf(WitType type, uint index) =>
        index < type.Items.Length ? type.Items[index] : throw BadCase(type, index);

    private static AbiException BadCase(WitType type, uint index) =>
        new($"the discriminant {index} is not one of the {type.Items.Length} cases");

    private static AbiException BadRange(ulong length, uint address, long bytes, int alignment) =>
        new(
            address % alignment != 0
                ? $"the address {address} is not aligned to {alignment} bytes"
                : $"{bytes} bytes at address {address} are outside the guest's memory of {length} bytes"
        );
}
