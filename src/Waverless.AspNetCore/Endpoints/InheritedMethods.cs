using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Waverless.Runtime.Managed;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Finds the declarations that the method of a function implements or overrides.</summary>
internal static class InheritedMethods
{
    /// <summary>Returns the interface methods that the function implements, and their interfaces.</summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "Generated code keeps the methods."
    )]
    public static IEnumerable<MemberInfo> InterfacesOf(EndpointDeclaration declared) =>
        declared is { Method: { IsVirtual: true } method, Class: { } type }
            ? type.GetInterfaces()
                .SelectMany(MethodsOf)
                .Where(one => MethodAncestry.HasSignatureOf(method, one))
                .SelectMany(one => new MemberInfo[] { one.DeclaringType!, one })
            : [];

    /// <summary>
    /// Stops a native host that may have lost the attributes of an inherited method. Only generated code
    /// makes the compiler keep them.
    /// </summary>
    /// <exception cref="InvalidOperationException">The attributes cannot be read.</exception>
    public static void Check(OwnRoute route)
    {
        if (
            !RuntimeFeature.IsDynamicCodeSupported
            && route.Declared is { IsDelegate: true, Method: { IsVirtual: true } method }
            && (method.IsFinal || !method.Attributes.HasFlag(MethodAttributes.NewSlot))
        )
        {
            throw route.Invalid(
                $"is the method {method.Name}, which overrides or implements another method. A native host "
                    + "cannot read the attributes of that method, such as [Authorize]. Call the method from "
                    + "a lambda that has the attributes, or use [Functions]."
            );
        }
    }

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2070",
        Justification = "Generated code keeps the methods."
    )]
    private static MethodInfo[] MethodsOf(Type type) => type.GetMethods();
}
