using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading.Entities;

/// <summary>Inspects the get-only collections and objects of an entity that has a JSON context.</summary>
/// <param name="entity">The entity type.</param>
/// <param name="context">Its JSON context.</param>
/// <param name="compilation">Its compilation.</param>
internal sealed class ContextReader(
    INamedTypeSymbol entity,
    INamedTypeSymbol context,
    Compilation compilation
)
{
    private const int DepthMax = 32;

    private readonly StateProperties _state = new(entity, compilation);
    private readonly HashSet<ITypeSymbol> _seen = new(SymbolEqualityComparer.Default);

    // The compiler cannot know which types these converters handle.
    private readonly bool _hasConverters = HasOption(context, "Converters");

    /// <summary>Calls of <c>GetOnlyMembers</c>, as C# code.</summary>
    public List<string> GetOnly { get; } = [];

    /// <summary>Members whose items no program can store, each with the reason and the fix.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Members whose items a native program cannot store.</summary>
    public List<string> NativeWarnings { get; } = [];

    public void Read() => Read(entity, 0);

    private static bool HasOption(INamedTypeSymbol context, string name) =>
        context.Json("JsonSourceGenerationOptions")?.NamedArguments.Any(one => one.Key == name)
        == true;

    private static bool HasConverter(ISymbol symbol) =>
        symbol
            .GetAttributes()
            .Any(one =>
                one.AttributeClass?.Name == "JsonConverterAttribute"
                || one.AttributeClass?.BaseType?.Name == "JsonConverterAttribute"
            );

    private static bool IsOfFramework(ITypeSymbol type) =>
        type.ContainingNamespace?.ToDisplayString().Split('.')[0] is "System" or "Microsoft";

    private static bool IsArgument(INamedTypeSymbol type, ISymbol member) =>
        type
            .InstanceConstructors.SelectMany(one => one.Parameters)
            .Any(one => string.Equals(one.Name, member.Name, StringComparison.OrdinalIgnoreCase));

    private void Read(ITypeSymbol declared, int depth)
    {
        var value = SimpleTypes.WithoutNull(declared);
        if (depth > DepthMax || !_seen.Add(value))
        {
            return;
        }

        foreach (var part in CollectionTypes.PartsOf(value))
        {
            Read(part, depth + 1);
        }

        if (value is not INamedTypeSymbol type || IsOfFramework(type) || HasConverter(type))
        {
            return;
        }

        foreach (var member in EntityMembers.Of(type).Where(IsWritten))
        {
            ReadMember(type, member);
            if (member is IFieldSymbol || EntityMembers.IsAutomatic((IPropertySymbol)member))
            {
                Read(EntityMembers.TypeOf(member), depth + 1);
            }
        }

        foreach (var subtype in EntityMembers.SubtypesOf(type))
        {
            Read(subtype, depth + 1);
        }
    }

    private static bool IsWritten(ISymbol member) =>
        (
            member.DeclaredAccessibility == Accessibility.Public
            || member.Json("JsonInclude") is not null
        )
        && MemberAttributes.IgnoreConditionOf(member)
            is not ("Always" or "WhenReading" or "WhenWriting")
        && (member.Json("JsonExtensionData") is null && !HasConverter(member));

    private void ReadMember(INamedTypeSymbol type, ISymbol member)
    {
        if (member is not IPropertySymbol property || !StateProperties.IsGetOnly(member))
        {
            return;
        }

        var call = _state.CallOf(type, member);
        if (call is not null)
        {
            GetOnly.Add(call);
        }

        if (
            _hasConverters
            || HasOption(context, "IgnoreReadOnlyProperties")
            || IsArgument(type, member)
            || _state.IsComputed(property)
        )
        {
            return;
        }

        var name = $"'{type.Name}.{member.Name}'";
        var isMutable = CollectionTypes.IsMutable(property.Type);
        if (CollectionTypes.NameOf(property.Type) is "Stack" or "ConcurrentStack")
        {
            Warnings.Add($"{name} is a stack, which JSON reverses; use a list");
        }
        else if (
            isMutable
            && CollectionTypes.PartsOf(property.Type)[^1] is var item
            && IsUnreadable(item)
        )
        {
            Warnings.Add(
                $"{name} has items of the abstract type '{Names.Short(item)}', which JSON cannot create; add "
                    + "[JsonDerivedType] with a discriminator to that type"
            );
        }
        else if (isMutable && call is null && !IsPopulated(type, member))
        {
            NativeWarnings.Add(
                $"{name} is get-only, and a native program cannot restore it; add a setter"
            );
        }
    }

    private bool IsPopulated(INamedTypeSymbol type, ISymbol member) =>
        (member.Json("JsonObjectCreationHandling") ?? type.Json("JsonObjectCreationHandling"))
            is not null
        || HasOption(context, "PreferredObjectCreationHandling");

    private static bool IsUnreadable(ITypeSymbol type) =>
        type.IsAbstract
        && !IsOfFramework(type)
        && !HasConverter(type)
        && type.Json("JsonDerivedType") is null;
}
