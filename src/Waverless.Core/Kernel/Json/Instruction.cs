using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;
using System.Reflection.Metadata;

namespace Waverless.Serialization;

/// <summary>One IL instruction of a method.</summary>
/// <param name="Code">The operation.</param>
/// <param name="Size">Size in bytes, including the operand.</param>
/// <param name="Operand">Bits of the operand. Zero if there is none.</param>
/// <param name="Member">The field or method that the operand names. Null for other operands.</param>
/// <param name="Target">Offset to which a branch jumps. Null for other operations.</param>
internal sealed record Instruction(
    ILOpCode Code,
    int Size,
    long Operand,
    MemberInfo? Member,
    long? Target
)
{
    private static readonly Dictionary<int, OperandType> Operands = typeof(OpCodes)
        .GetFields(BindingFlags.Public | BindingFlags.Static)
        .Select(one => (OpCode)one.GetValue(null)!)
        .ToDictionary(one => one.Value & 0xFFFF, one => one.OperandType);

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

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2026",
        Justification = "Code is inspected only where dynamic code is supported."
    )]
    public static List<Instruction> Decode(MethodBase method)
    {
        var bytes = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var code = new List<Instruction>();
        for (var at = 0; at < bytes.Length; at += code[^1].Size)
        {
            var (kind, start) =
                bytes[at] == 0xFE
                    ? ((ILOpCode)(0xFE00 | bytes[at + 1]), at + 2)
                    : ((ILOpCode)bytes[at], at + 1);
            var type = Operands[(int)kind];
            var size = type switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget
                or OperandType.ShortInlineI
                or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(bytes, start)),
                _ => 4,
            };
            var operand = size switch
            {
                0 => 0,
                1 => (sbyte)bytes[start],
                2 => BitConverter.ToInt16(bytes, start),
                4 => BitConverter.ToInt32(bytes, start),
                _ => BitConverter.ToInt64(bytes, start),
            };
            var isBranch = type is OperandType.InlineBrTarget or OperandType.ShortInlineBrTarget;
            var member = type is OperandType.InlineField or OperandType.InlineMethod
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

    public bool Writes(FieldInfo target) =>
        Code is not (ILOpCode.Ldfld or ILOpCode.Ldsfld)
        && Member?.Name == target.Name
        && Member.DeclaringType == target.DeclaringType;

    public bool Constructs(Type? type) =>
        Code == ILOpCode.Call && Member is ConstructorInfo && Member.DeclaringType == type;
}
