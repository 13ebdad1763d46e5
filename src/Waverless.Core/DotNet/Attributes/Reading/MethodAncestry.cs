using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Waverless.Runtime.Managed;

/// <summary>Finds the members from which a method inherits attributes.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2062", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2065", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimmed)]
internal static class MethodAncestry
{
    private const string Trimmed = "Generated code keeps the methods that pass on attributes.";

    private const BindingFlags Declared =
        BindingFlags.Instance
        | BindingFlags.Public
        | BindingFlags.NonPublic
        | BindingFlags.DeclaredOnly;

    /// <summary>Returns the class of a delegate's target, or else the class of its method.</summary>
    public static Type? ClassOf(Delegate code) =>
        code.Method.DeclaringType?.IsInstanceOfType(code.Target) == true
            ? code.Target!.GetType()
            : code.Method.DeclaringType;

    /// <summary>Returns a method and the methods that it overrides, nearest first.</summary>
    public static List<MethodInfo> WithOverridden(MethodInfo method)
    {
        List<MethodInfo> found = [method];
        for (
            var type = method.DeclaringType?.BaseType;
            method.IsVirtual && type is not null;
            type = type.BaseType
        )
        {
            found.AddRange(
                type.GetMethods(Declared)
                    .Where(one =>
                        one.Name == method.Name
                        && one.GetBaseDefinition()
                            .HasSameMetadataDefinitionAs(method.GetBaseDefinition())
                    )
            );
        }

        return found;
    }

    /// <summary>Returns the interface methods that a method implements, and that meet a condition.</summary>
    public static List<MethodInfo> Implemented(
        MethodInfo method,
        Type? type,
        Predicate<MethodInfo> isWanted
    )
    {
        List<MethodInfo> found = [];
        foreach (var contract in type is { IsInterface: false } ? type.GetInterfaces() : [])
        {
            var wanted = Array.FindAll(contract.GetMethods(), isWanted);
            if (wanted is [])
            {
                continue;
            }

            try
            {
                var map = type!.GetInterfaceMap(contract);
                found.AddRange(
                    map.InterfaceMethods.Where(
                        (one, index) =>
                            map.TargetMethods[index]?.HasSameMetadataDefinitionAs(method) == true
                            && isWanted(one)
                    )
                );
            }
            catch (NotSupportedException)
            {
                found.AddRange(
                    wanted.Where(one => CanImplement(method, one) && HasSignatureOf(method, one))
                );
            }
        }

        return found;
    }

    /// <summary>
    /// Compares signatures, because a native host can lack an interface map. The name of an explicit
    /// implementation begins with the name of its interface.
    /// </summary>
    public static bool HasSignatureOf(MethodInfo method, MethodInfo declared) =>
        method.Name.AsSpan(method.Name.LastIndexOf('.') + 1).SequenceEqual(declared.Name)
        && method
            .GetParameters()
            .Select(one => one.ParameterType)
            .SequenceEqual(declared.GetParameters().Select(one => one.ParameterType));

    private static bool CanImplement(MethodInfo method, MethodInfo declared)
    {
        var contract = declared.DeclaringType!.Name.Split('`');
        var qualifier = contract is [var plain] ? $".{plain}.{declared.Name}" : $".{contract[0]}<";
        return method.IsVirtual
            && (method.IsPublic || $".{method.Name}".Contains(qualifier, StringComparison.Ordinal));
    }
}
