using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.CompilerServices;

namespace Waverless.Serialization;

/// <summary>
/// Finds constructors and setters that do more than store their arguments. Reading JSON runs this code again,
/// which would hash a password twice, for example.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Reason)]
internal static class ReadLogic
{
    private const string Reason = "Code is inspected only where dynamic code is supported.";

    public static bool Exists(Type type) =>
        ExistsInSetters(type)
        || (
            RuntimeFeature.IsDynamicCodeSupported
            && type.GetConstructors().Any(one => one.GetParameters().Length > 0 && !OnlyStores(one))
        );

    public static bool ExistsInSetters(Type type) =>
        RuntimeFeature.IsDynamicCodeSupported
        && type.GetProperties(BindingFlags.Instance | BindingFlags.Public).Any(ExistsInSetter);

    public static bool ExistsInSetter(MemberInfo? member) =>
        RuntimeFeature.IsDynamicCodeSupported
        && member is PropertyInfo { SetMethod: { } setter }
        && !OnlyStores(setter);

    /// <summary>Returns whether a getter only returns a field.</summary>
    public static bool OnlyLoads(PropertyInfo property) =>
        property.GetMethod?.GetMethodBody()?.GetILAsByteArray()
            is [_, (byte)ILOpCode.Ldfld, _, _, _, _, _];

    private static bool OnlyStores(MethodBase method, int depth = 0)
    {
        const int DepthMax = 8;
        ReadOnlySpan<byte> code = method.GetMethodBody()?.GetILAsByteArray();
        while (!code.IsEmpty)
        {
            var length = (ILOpCode)code[0] switch
            {
                ILOpCode.Nop or ILOpCode.Ret or (>= ILOpCode.Ldarg_0 and <= ILOpCode.Ldarg_3) => 1,
                ILOpCode.Ldarg_s => 2,
                ILOpCode.Stfld => 5,
                ILOpCode.Call
                    when depth < DepthMax && OnlyStores(Callee(method, code[1..]), depth + 1) => 5,
                _ => 0,
            };
            if (length == 0)
            {
                return false;
            }

            code = code[length..];
        }

        return true;
    }

    private static MethodBase Callee(MethodBase caller, ReadOnlySpan<byte> token) =>
        caller.Module.ResolveMethod(
            BinaryPrimitives.ReadInt32LittleEndian(token),
            caller.DeclaringType?.GenericTypeArguments,
            caller.IsGenericMethod ? caller.GetGenericArguments() : null
        )!;
}
