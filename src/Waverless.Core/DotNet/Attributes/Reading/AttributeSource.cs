using System.Reflection;
using Waverless.Flow;
using Waverless.Functions;

namespace Waverless.Runtime.Managed;

/// <summary>The attributes of a function's method, or of a member from which that method inherits.</summary>
/// <param name="Kind">A method, a method of an interface, or a class.</param>
/// <param name="Settings">The attributes.</param>
internal sealed record AttributeSource(AttributeTargets Kind, IFunctionSetting[] Settings)
{
    /// <summary>Returns the sources of a delegate, nearest first, as generated code lists them.</summary>
    public static List<AttributeSource> Of(Delegate? code)
    {
        // A compiled expression has neither a class nor attributes.
        if (code?.Method is not { DeclaringType: { } declaring } method)
        {
            return [];
        }

        var sources = MethodAncestry
            .WithOverridden(method)
            .ConvertAll(one => new AttributeSource(
                AttributeTargets.Method,
                Read(one, isBase: one != method)
            ));
        var isLambda = method.Name.StartsWith('<');
        var type = isLambda ? declaring : MethodAncestry.ClassOf(code);
        foreach (
            var member in isLambda
                ? []
                : MethodAncestry.Implemented(method, type, one => Read(one) is not [])
        )
        {
            sources.Add(new(AttributeTargets.Interface, Read(member)));
        }

        for (var own = type; type is not null && type != typeof(object); type = type.BaseType)
        {
            // The compiler decides which class contains a lambda, so only the placement of data applies.
            var source = new AttributeSource(
                AttributeTargets.Class,
                Read(type, isBase: type != own)
            );
            sources.Add(
                isLambda ? source.Where(one => one is PartitionByAttribute)
                : type.IsDefined(typeof(FunctionsAttribute), inherit: false)
                    ? source.Where(one => one is IInheritedSetting)
                : source
            );
        }

        return sources;
    }

    /// <summary>Returns a source that generated code has listed.</summary>
    public static AttributeSource OfGenerated(AttributeTargets kind, object[] attributes) =>
        new(
            kind,
            WithoutRepeatedLimits(
                attributes.Select(one =>
                    one is string name ? new InaccessibleSetting(name) : (IFunctionSetting)one
                ),
                limit => $"{limit.Name} {limit.Cost}"
            )
        );

    /// <summary>Returns the limits of a step. Duplicates on one member stay, to be rejected.</summary>
    public static List<LimitUse> LimitsOf(Delegate code)
    {
        List<LimitUse> found = [];
        foreach (var source in Of(code))
        {
            var added = source
                .Settings.OfType<LimitAttribute>()
                .Where(one => !found.Exists(use => use.Name == one.Name));
            found.AddRange([.. added.Select(one => new LimitUse(one.Name, one.Cost))]);
        }

        return found;
    }

    /// <summary>Removes the attributes with which an overridden method declares its own function.</summary>
    public static List<AttributeSource> OfOneFunction(List<AttributeSource> sources)
    {
        var first = sources.FindIndex(IsFunction);
        return
        [
            .. sources.Select(
                (source, index) =>
                    index > first && IsFunction(source)
                        ? source.Where(one => one is IInheritedSetting)
                        : source
            ),
        ];

        static bool IsFunction(AttributeSource source) =>
            Array.Exists(source.Settings, one => one is IFunctionMark);
    }

    private static IFunctionSetting[] Read(MemberInfo member, bool isBase = false) =>
        WithoutRepeatedLimits(
            member
                .GetCustomAttributes(typeof(IFunctionSetting), inherit: false)
                .OfType<IFunctionSetting>(),
            limit => isBase ? limit.Name : null
        );

    /// <summary>Keeps the first limit with each key, and all limits whose key is null.</summary>
    private static IFunctionSetting[] WithoutRepeatedLimits(
        IEnumerable<IFunctionSetting> settings,
        Func<LimitAttribute, string?> keyOf
    )
    {
        HashSet<string> seen = [];
        return
        [
            .. settings.Where(one =>
                one is not LimitAttribute limit || keyOf(limit) is not { } key || seen.Add(key)
            ),
        ];
    }

    private AttributeSource Where(Predicate<IFunctionSetting> isKept) =>
        this with
        {
            Settings = Array.FindAll(Settings, isKept),
        };
}
