using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace Waverless.Binary;

/// <summary>
/// Finds read-only fields whose value belongs to the code, so that a later build can change it: constants
/// such as <c>Rate { get; } = 0.19m</c>, and values that are computed from arguments that cannot change.
/// </summary>
/// <remarks>
/// Comparing two new instances would not suffice: <c>DateTime.Today</c> is equal in both, but is state. A
/// field whose initializer is not recognized counts as state.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Reason)]
internal static class ConstantFields
{
    private const string Reason = "Code is inspected only where dynamic code is supported.";
    private const int DepthMax = 5;
    private const BindingFlags Instance =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Types in <c>System</c> whose methods use neither the clock nor other state.</summary>
    private static readonly string[] PureTypes =
    [
        "Array",
        "CollectionsMarshal",
        "Decimal",
        "Math",
        "Nullable`1",
        "RuntimeHelpers",
        "Span`1",
        "String",
        "TimeSpan",
    ];

    /// <summary>Types in <c>System</c> whose constructors use only their arguments.</summary>
    private static readonly string[] PureConstructors =
    [
        "DateOnly",
        "DateTime",
        "DateTimeOffset",
        "Guid",
        "Object",
        "TimeOnly",
        "Uri",
        "Version",
    ];

    /// <param name="field">The field.</param>
    /// <param name="created">Type whose constructor the serializer calls.</param>
    public static bool Contains(FieldInfo field, Type created)
    {
        try
        {
            return RuntimeFeature.IsDynamicCodeSupported && IsConstant(field, 0, created);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // A constructor that is never called can refer to a missing assembly.
            return false;
        }
    }

    /// <summary>Returns whether a read-only field of a type always shows the same content.</summary>
    public static bool IsImmutable(Type type, int depth = 0) =>
        type.IsPrimitive
        || type == typeof(string)
        || type == typeof(Uri)
        || (
            depth < DepthMax
            && type is { IsAbstract: false, IsArray: false, BaseType: not null }
            && !type.IsDefined(typeof(JsonDerivedTypeAttribute))
            && HiddenState
                .FieldsOf(type)
                .All(one =>
                    (type.IsValueType || one.IsInitOnly) && IsImmutable(one.FieldType, depth + 1)
                )
        );

    private static bool IsReadOnlyCollection(Type type) =>
        IsCollection(type)
        && (
            type.Name.Contains("ReadOnly", StringComparison.Ordinal)
            || type.Name.Contains("Immutable", StringComparison.Ordinal)
        )
        && Array.TrueForAll(type.GenericTypeArguments, one => IsImmutable(one));

    private static bool IsCollection(Type type) =>
        type.Namespace?.StartsWith("System.Collections", StringComparison.Ordinal) == true;

    private static bool IsConstant(FieldInfo field, int depth, Type? created = null)
    {
        // An instance of a struct can exist without a call of a constructor.
        if (
            field is not { IsInitOnly: true, DeclaringType: { } owner }
            || (owner.IsValueType && !field.IsStatic)
            || !(IsImmutable(field.FieldType) || IsReadOnlyCollection(field.FieldType))
        )
        {
            return false;
        }

        var common = default(List<Instruction>);
        var flags = field.IsStatic ? BindingFlags.Static | BindingFlags.NonPublic : Instance;
        var constructors = Array.FindAll(
            owner.GetConstructors(flags),
            one => !one.IsDefined(typeof(CompilerGeneratedAttribute))
        );
        var readsArguments = owner == created && constructors.Length == 1;
        foreach (var constructor in constructors)
        {
            var code = Decode(constructor);
            var end = code.FindIndex(one => one.Writes(field));
            if (end < 0 && code.Exists(one => one.Constructs(owner)))
            {
                continue;
            }

            if (
                end <= 0
                || end != code.FindLastIndex(one => one.Writes(field))
                || InitializerOf(field, code, end) is not { } own
                || !own.TrueForAll(one =>
                    one.IsArgument
                        ? readsArguments && IsStored(one, constructor, code)
                        : IsPure(one, depth)
                )
                || !(common ??= own).SequenceEqual(own)
            )
            {
                return false;
            }
        }

        return common is not null;
    }

    /// <summary>Returns the code that computes a field's value. Null if earlier code can affect it.</summary>
    private static List<Instruction>? InitializerOf(
        FieldInfo field,
        List<Instruction> code,
        int end
    )
    {
        var owner = field.DeclaringType!;
        var start =
            1
            + code.FindLastIndex(
                end - 1,
                one =>
                    (
                        one.Code is ILOpCode.Stfld or ILOpCode.Stsfld
                        && one.Member!.DeclaringType == owner
                    )
                    || one.Code is ILOpCode.Initobj or ILOpCode.Throw
                    || (
                        one.Member is MethodInfo method
                        && method.ReturnType == typeof(void)
                        && (
                            method.DeclaringType == owner
                            || typeof(Exception).IsAssignableFrom(method.DeclaringType)
                        )
                    )
                    || one.Constructs(owner.BaseType)
            );
        var (before, own) = (code[..start], code[start..end]);
        var locals = own.Where(one => one.Local is not null).DistinctBy(one => one.Local);
        if (
            before.Exists(one =>
                one.Code is ILOpCode.Ret or ILOpCode.Switch
                || one.Target > before.Sum(other => other.Size)
            )
            || own.Exists(one => one.Target is not null)
            || locals.Any(first =>
                !first.StoresLocal && before.Exists(one => one.Local == first.Local)
            )
        )
        {
            return null;
        }

        own.RemoveAll(one => one.Code == ILOpCode.Nop);
        return field.IsStatic ? own
            : own is [{ Code: ILOpCode.Ldarg_0 }, _, ..] ? own[1..]
            : null;
    }

    /// <summary>Returns whether a get-only property keeps an argument, so that reading repeats it.</summary>
    private static bool IsStored(
        Instruction load,
        ConstructorInfo constructor,
        List<Instruction> code
    )
    {
        const BindingFlags Public =
            BindingFlags.Instance | BindingFlags.Public | BindingFlags.DeclaredOnly;
        var position =
            load.Code == ILOpCode.Ldarg_s ? (int)load.Operand : load.Code - ILOpCode.Ldarg_0;
        var name =
            load.Code <= ILOpCode.Ldarg_s
                ? constructor.GetParameters().ElementAtOrDefault(position - 1)?.Name
                : null;
        return !code.Exists(one => one.Code is ILOpCode.Starg_s or ILOpCode.Ldarga_s)
            && constructor
                .DeclaringType!.GetProperties(Public)
                .Any(property =>
                    property.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
                    && property.SetMethod is null
                    && !property.IsDefined(typeof(JsonAttribute))
                    && IsImmutable(property.PropertyType)
                    && HiddenState.BackingFieldOf(property) is { } backing
                    && code.FindLastIndex(one => one.Writes(backing)) is > 0 and var end
                    && InitializerOf(backing, code, end) is [var only]
                    && only == load
                );
    }

    private static bool IsPure(Instruction instruction, int depth) =>
        instruction.Member switch
        {
            null => instruction.Code != ILOpCode.Calli,
            FieldInfo { IsStatic: false } => true,
            { DeclaringType: { } type } member when type.Namespace?.Split('.')[0] == "System" =>
                member is FieldInfo { IsInitOnly: true }
                    || IsCollection(type)
                    || (PureTypes.Contains(type.Name) && member.Name != nameof(GetHashCode))
                    || (member is ConstructorInfo && PureConstructors.Contains(type.Name)),
            FieldInfo shared => depth < DepthMax && IsConstant(shared, depth + 1),
            MethodBase { IsVirtual: false } method => depth < DepthMax
                && Decode(method) is [_, ..] code
                && code.TrueForAll(one => IsPure(one, depth + 1)),
            _ => false,
        };

    private static List<Instruction> Decode(MethodBase method)
    {
        var bytes = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var code = new List<Instruction>();
        for (var at = 0; at < bytes.Length; at += code[^1].Size)
        {
            var (kind, start) =
                bytes[at] == 0xFE
                    ? ((ILOpCode)(0xFE00 | bytes[at + 1]), at + 2)
                    : ((ILOpCode)bytes[at], at + 1);
            var size =
                kind == ILOpCode.Switch
                    ? 4 + (4 * BitConverter.ToInt32(bytes, start))
                    : OperandSizeOf(kind);
            var operand = size switch
            {
                0 => 0,
                1 => (sbyte)bytes[start],
                2 => BitConverter.ToInt16(bytes, start),
                4 => BitConverter.ToInt32(bytes, start),
                _ => BitConverter.ToInt64(bytes, start),
            };
            var isBranch =
                kind
                is (>= ILOpCode.Br_s and <= ILOpCode.Blt_un)
                    or ILOpCode.Leave
                    or ILOpCode.Leave_s;
            var member = kind
                is ILOpCode.Call
                    or ILOpCode.Callvirt
                    or ILOpCode.Newobj
                    or (>= ILOpCode.Ldfld and <= ILOpCode.Stsfld)
                ? method.Module.ResolveMember(
                    (int)operand,
                    method.DeclaringType?.GenericTypeArguments,
                    method.IsGenericMethod ? method.GetGenericArguments() : null
                )
                : null;
            code.Add(
                new(
                    kind,
                    start + size - at,
                    operand,
                    member,
                    isBranch ? start + size + operand : null
                )
            );
        }

        return code;
    }

    /// <summary>Returns the size in bytes, according to ECMA-335, partition III.</summary>
    private static int OperandSizeOf(ILOpCode code) =>
        (int)code switch
        {
            (>= 0x0E and <= 0x13) or 0x1F or (>= 0x2B and <= 0x37) or 0xDE or 0xFE12 => 1,
            >= 0xFE09 and <= 0xFE0E => 2,
            0x20 or 0x22 or (>= 0x27 and <= 0x29) or (>= 0x38 and <= 0x44) => 4,
            (>= 0x6F and <= 0x75) or 0x79 or (>= 0x7B and <= 0x81) or 0x8C or 0x8D or 0x8F => 4,
            (>= 0xA3 and <= 0xA5) or 0xC2 or 0xC6 or 0xD0 or 0xDD => 4,
            0xFE06 or 0xFE07 or 0xFE15 or 0xFE16 or 0xFE1C => 4,
            0x21 or 0x23 => 8,
            _ => 0,
        };

    private sealed record Instruction(
        ILOpCode Code,
        int Size,
        long Operand,
        MemberInfo? Member,
        long? Target
    )
    {
        public bool IsArgument =>
            Code
                is (>= ILOpCode.Ldarg_0 and <= ILOpCode.Ldarg_3)
                    or (>= ILOpCode.Ldarg_s and <= ILOpCode.Starg_s)
                    or (>= ILOpCode.Ldarg and <= ILOpCode.Starg);

        public bool StoresLocal =>
            Code is (>= ILOpCode.Stloc_0 and <= ILOpCode.Stloc_3) or ILOpCode.Stloc_s;

        public long? Local =>
            Code switch
            {
                >= ILOpCode.Ldloc_0 and <= ILOpCode.Stloc_3 => (Code - ILOpCode.Ldloc_0) % 4,
                >= ILOpCode.Ldloc_s and <= ILOpCode.Stloc_s => Operand,
                >= ILOpCode.Ldloc and <= ILOpCode.Stloc => Operand,
                _ => null,
            };

        public bool Writes(FieldInfo target) =>
            Code is not (ILOpCode.Ldfld or ILOpCode.Ldsfld)
            && Member?.Name == target.Name
            && Member.DeclaringType == target.DeclaringType;

        public bool Constructs(Type? type) =>
            Code == ILOpCode.Call && Member is ConstructorInfo && Member.DeclaringType == type;
    }
}
