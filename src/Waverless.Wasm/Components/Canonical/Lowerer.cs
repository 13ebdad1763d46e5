using System.Buffers.Binary;
using System.Text;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components.Canonical;

/// <summary>Writes values in the canonical ABI.</summary>
/// <remarks>The guest's allocator can move the memory, so no span is kept across an allocation.</remarks>
internal ref struct Lowerer(IValueScope scope, GuestMemory memory, FusedExport? realloc)
{
    private GuestMemory _memory = memory;

    internal void Lower(WitType type, scoped in WitValue value, scoped Span<RawValue> flat)
    {
        switch (type.Kind)
        {
            case WitKind.String or WitKind.List:
                var range = StoreList(type, value);
                (flat[0].I64, flat[1].I64) = ((uint)range, (uint)(range >> 32));
                break;
            case WitKind.Record or WitKind.Tuple:
                var fields = type.FieldsOf(value);
                for (var index = 0; index < fields.Length; index++)
                {
                    var field = type.Items[index]!;
                    Lower(field, fields[index], flat);
                    flat = flat[field.Flat.Length..];
                }

                break;
            case >= WitKind.Variant and <= WitKind.Result:
                flat[..type.Flat.Length].Clear();
                flat[0].I64 = value.Case;
                if (type.PayloadOf(value) is { } payload)
                {
                    Lower(payload, value.Payload, flat[1..]);
                }

                break;
            default:
                flat[0].I64 = type.Size == sizeof(long) ? value.S64 : (uint)BitsOf(type, value);
                break;
        }
    }

    internal void Store(WitType type, scoped in WitValue value, uint address)
    {
        switch (type.Kind)
        {
            case WitKind.String or WitKind.List:
                Write(address, type.Size, StoreList(type, value));
                break;
            case WitKind.Record or WitKind.Tuple:
                var fields = type.FieldsOf(value);
                for (var index = 0; index < fields.Length; index++)
                {
                    Store(type.Items[index]!, fields[index], address + (uint)type.Offsets[index]);
                }

                break;
            case >= WitKind.Variant and <= WitKind.Result:
                Write(address, 1, (ulong)value.Case);
                if (type.PayloadOf(value) is { } payload)
                {
                    Store(payload, value.Payload, address + (uint)type.Alignment);
                }

                break;
            default:
                Write(address, type.Size, BitsOf(type, value));
                break;
        }
    }

    /// <summary>Writes the parameters of a function, through a pointer if they need too many slots.</summary>
    internal void LowerParameters(
        WitType parameters,
        scoped in WitValue tuple,
        scoped Span<RawValue> slots
    )
    {
        if (parameters.Flat.Length <= WitType.FlatMax)
        {
            Lower(parameters, tuple, slots);
            return;
        }

        var address = Allocate(parameters.Size, parameters.Alignment);
        Store(parameters, tuple, address);
        slots[0].I64 = address;
    }

    private uint Allocate(int bytes, int alignment)
    {
        Span<RawValue> slots = [default, default, new() { I32 = alignment }, new() { I32 = bytes }];
        scope.CallWithoutImports(realloc!, slots);
        _memory = scope.Memory;
        Lifter.Check(_memory, (uint)slots[0].I32, bytes, alignment);
        return (uint)slots[0].I32;
    }

    /// <summary>Returns the address in the low half, and the length in the high half.</summary>
    private ulong StoreList(WitType type, scoped in WitValue value)
    {
        if (type.IsBytes || type.Kind == WitKind.String)
        {
            return StoreBytes(type.IsBytes ? value : ValueArena.Repair(value));
        }

        var element = type.Items[0]!;
        var items = value.Items;
        var address = Allocate(checked(items.Length * element.Size), element.Alignment);
        for (var index = 0; index < items.Length; index++)
        {
            Store(element, items[index], address + (uint)(index * element.Size));
        }

        return ((ulong)items.Length << 32) | address;
    }

    private ulong StoreBytes(scoped in WitValue value)
    {
        var text = value.Target as string;
        var length = text is null ? value.Span.Length : Encoding.UTF8.GetByteCount(text);
        var address = Allocate(length, 1);
        var target = _memory.Slice(address, (uint)length);
        if (text is null)
        {
            value.Span.CopyTo(target);
        }
        else
        {
            Encoding.UTF8.GetBytes(text, target);
        }

        return ((ulong)length << 32) | address;
    }

    private readonly ulong BitsOf(WitType type, scoped in WitValue value) =>
        type.Kind >= WitKind.Own ? scope.LowerHandle(type, value.Target!) : type.BitsOf(value);

    private readonly void Write(uint address, int size, ulong bits)
    {
        var target = _memory.Slice(address, (uint)size);
        switch (size)
        {
            case 1:
                target[0] = (byte)bits;
                break;
            case 2:
                BinaryPrimitives.WriteUInt16LittleEndian(target, (ushort)bits);
                break;
            case 4:
                BinaryPrimitives.WriteUInt32LittleEndian(target, (uint)bits);
                break;
            default:
                BinaryPrimitives.WriteUInt64LittleEndian(target, bits);
                break;
        }
    }
}
