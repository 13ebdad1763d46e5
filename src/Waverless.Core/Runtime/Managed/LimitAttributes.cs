using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Waverless.Flow;
using Waverless.Functions;

namespace Waverless.Runtime.Managed;

/// <summary>Reads the <see cref="LimitAttribute"/> attributes that apply to a delegate.</summary>
internal static class LimitAttributes
{
    private const string Trimmed =
        "The manual asks trimmed programs to put the attribute on the implementation.";

    public static void AddTo(FunctionBuilder builder)
    {
        if (builder.Code is { } code && Of(code) is { Count: > 0 } found)
        {
            var nearer = builder.Build().LimitedBy;
            foreach (var limit in found.Where(one => !nearer.Any(use => use.Name == one.Name)))
            {
                builder.Limit(limit.Name, limit.Cost);
            }
        }
    }

    /// <summary>Returns the limits of a method, of its interface methods, and of its class.</summary>
    public static List<LimitUse> Of(Delegate code)
    {
        var found = new List<LimitUse>();
        if (code.Method is not { DeclaringType: { } type } method)
        {
            return found;
        }

        Add(found, method);

        // The compiler decides which class contains a lambda, depending on the variables that it captures.
        if (!method.Name.StartsWith('<'))
        {
            type = type.IsInstanceOfType(code.Target) ? code.Target.GetType() : type;
            AddOfInterfaces(found, type, method);
            Add(found, type);
        }

        return found;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Trimmed)]
    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Trimmed)]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Trimmed)]
    [UnconditionalSuppressMessage("Trimming", "IL2062", Justification = Trimmed)]
    [UnconditionalSuppressMessage("Trimming", "IL2065", Justification = Trimmed)]
    private static void AddOfInterfaces(List<LimitUse> found, Type type, MethodInfo method)
    {
        foreach (var contract in type.GetInterfaces())
        {
            if (type.IsInterface || !Array.Exists(contract.GetMethods(), HasLimit))
            {
                continue;
            }

            var map = type.GetInterfaceMap(contract);
            for (var i = 0; i < map.TargetMethods.Length; i++)
            {
                if (map.TargetMethods[i]?.HasSameMetadataDefinitionAs(method) == true)
                {
                    Add(found, map.InterfaceMethods[i]);
                }
            }
        }
    }

    private static bool HasLimit(MemberInfo member) =>
        Attribute.IsDefined(member, typeof(LimitAttribute), inherit: true);

    private static void Add(List<LimitUse> found, MemberInfo member)
    {
        if (!HasLimit(member))
        {
            return;
        }

        // The member's own attributes are not made distinct, so that the caller rejects duplicates.
        Add(found, member.GetCustomAttributes<LimitAttribute>(inherit: false));
        Add(
            found,
            member.GetCustomAttributes<LimitAttribute>(inherit: true).DistinctBy(one => one.Name)
        );
    }

    private static void Add(List<LimitUse> found, IEnumerable<LimitAttribute> attributes)
    {
        var nearer = found.ConvertAll(use => use.Name);
        found.AddRange(
            attributes
                .Where(one => !nearer.Contains(one.Name))
                .Select(one => new LimitUse(one.Name, one.Cost))
        );
    }
}
