using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Waverless.Runtime.Managed;

/// <summary>Finds the members from which a method inherits attributes.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2062", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2065", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimmed)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimmed)]
internal static class MethodAncestry
{
    private const string Trimmed = "WVL037 reports the attributes that trimming can remove.";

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
            if (!RuntimeFeature.IsDynamicCodeSupported)
            {
                found.AddRange(wanted.Where(one => HasSignatureOf(method, one)));
            }
            else if (wanted is not [])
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
        }

        return found;
    }

    /// <summary>
    /// Compares signatures, because native hosts have no complete interface maps. The name of an explicit
    /// implementation begins with the name of its interface.
    /// </summary>
    public static bool HasSignatureOf(MethodInfo method, MethodInfo declared) =>
        method.Name.AsSpan(method.Name.LastIndexOf('.') + 1).SequenceEqual(declared.Name)
        && method
            .GetParameters()
            .Select(one => one.ParameterType)
            .SequenceEqual(declared.GetParameters().Select(one => one.ParameterType));
}
