using System.Reflection;
using Waverless.Functions;

namespace Waverless.Runtime.Managed;

/// <summary>Reads the <see cref="LimitAttribute"/> attributes of a delegate's method and class.</summary>
internal static class LimitAttributes
{
    public static void AddTo(FunctionBuilder builder)
    {
        if (builder.Code is not { Method: { DeclaringType: { } type } method } code)
        {
            return;
        }

        Add(builder, method);

        // The compiler decides which class contains a lambda, depending on the variables that it captures.
        if (!method.Name.StartsWith('<'))
        {
            Add(builder, type.IsInstanceOfType(code.Target) ? code.Target.GetType() : type);
        }
    }

    private static void Add(FunctionBuilder builder, MemberInfo member)
    {
        if (!Attribute.IsDefined(member, typeof(LimitAttribute), inherit: true))
        {
            return;
        }

        // The member's own attributes are not made distinct, so that the builder rejects duplicates.
        Add(builder, member.GetCustomAttributes<LimitAttribute>(inherit: false));
        Add(
            builder,
            member.GetCustomAttributes<LimitAttribute>(inherit: true).DistinctBy(one => one.Name)
        );
    }

    private static void Add(FunctionBuilder builder, IEnumerable<LimitAttribute> attributes)
    {
        var nearer = builder.Build().LimitedBy;
        foreach (var limit in attributes.Where(one => !nearer.Any(use => use.Name == one.Name)))
        {
            builder.Limit(limit.Name, limit.Cost);
        }
    }
}
