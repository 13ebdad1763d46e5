using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading.Entities;

/// <summary>Describes an entity without a JSON context as calls of <c>EntityContract</c>.</summary>
/// <param name="entity">The entity type.</param>
/// <param name="compilation">Its compilation.</param>
/// <param name="keyed">Names of the properties in the key and in indexes.</param>
internal sealed class ShapeReader(
    INamedTypeSymbol entity,
    Compilation compilation,
    List<string> keyed
)
{
    private const string Hint = "; set Json to a JSON context that contains the type";

    // Instance | Public | NonPublic | DeclaredOnly
    public const string Flags = "(global::System.Reflection.BindingFlags)54";

    private static readonly string[] ContextAttributes =
    [
        "JsonConverter",
        "JsonNumberHandling",
        "JsonUnmappedMemberHandling",
    ];

    private readonly HashSet<INamedTypeSymbol> _classes = new(SymbolEqualityComparer.Default);
    private readonly List<string> _converters = [];
    private readonly List<string> _calls = [];
    private readonly StateProperties _state = new(entity, compilation);
    private bool _hasUnstored;

    /// <summary>Calls of <c>GetOnlyMembers</c>, as C# code.</summary>
    public List<string> GetOnly { get; } = [];

    /// <summary>The enclosing classes. A class that contains itself needs a context.</summary>
    private List<INamedTypeSymbol> Outer { get; init; } = [entity];

    /// <summary>Reason why the type needs a JSON context. Null if it needs none.</summary>
    public string? Error { get; private set; }

    /// <summary>Members and attributes that have no effect without a JSON context.</summary>
    public List<string> Warnings { get; } = [];

    public EntityShape Read()
    {
        ReadClass(entity);
        string[] getOnly =
            GetOnly.Count == 0 ? [] : [$".Restores({SimpleTypes.GetOnlyMembers(GetOnly)})"];
        return new EntityShape(
            new EquatableArray<string>([.. getOnly, .. _converters.Distinct(), .. _calls])
        );
    }

    private void ReadClass(INamedTypeSymbol type)
    {
        if (!_classes.Add(type))
        {
            return;
        }

        Warnings.AddRange(
            ContextAttributes
                .Where(name => type.Json(name) is not null)
                .Select(name => $"[{name}] on '{type.Name}' has no effect")
        );
        var all = EntityMembers.Of(type);
        var members = all.FindAll(IsVisible);
        if (ConstructorOf(type, members) is not { } constructor)
        {
            Error ??=
                $"'{type.Name}' has no constructor whose parameters all match properties{Hint}";
            return;
        }

        var arguments = WriteCreation(type, constructor, members);
        var fields = all.FindAll(member => member is IFieldSymbol && !IsVisible(member));
        var names = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var needed = new List<string>();
        foreach (var member in members.Where(member => !IsIgnored(member)))
        {
            var name = MemberAttributes.NameOf(member);
            var isArgument = arguments.Contains(member);

            // A property usually shows the public field or the inherited member with its name.
            var isShown =
                !isArgument
                && names.ContainsKey(name)
                && member.Json("JsonPropertyName") is null
                && (
                    member is IFieldSymbol
                    || !SymbolEqualityComparer.Default.Equals(member.ContainingType, type)
                );
            if (isShown && IsAccessible((member as IPropertySymbol)?.GetMethod ?? member))
            {
                AddUnstored(
                    $".Unstored<{Names.Of(type)}>({Names.Literal(member.Name)}, "
                        + $"static entity => entity.@{member.Name})"
                );
            }

            if (isShown || !ReadMember(type, member, isArgument, fields))
            {
                continue;
            }

            if (names.TryGetValue(name, out var other))
            {
                Error ??=
                    $"'{other}' and '{member.Name}' have the same name in JSON; rename one, or add "
                    + "[JsonPropertyName]";
            }

            names[name] = member.Name;
            var parameter = constructor.Parameters.FirstOrDefault(one =>
                SymbolEqualityComparer.Default.Equals(MemberOf(one, members), member)
            );
            if (IsNeeded(member, parameter))
            {
                needed.Add(Names.Literal(member.Name));
            }
        }

        if (needed.Count > 0)
        {
            _calls.Add($".Needs<{Names.Of(type)}>({string.Join(", ", needed)})");
        }

        foreach (var derived in EntityMembers.SubtypesOf(type))
        {
            ReadClass(derived);
        }
    }

    /// <summary>Returns the calls that add a collection or a class. Null if it needs a context.</summary>
    private List<string>? ContractsOf(ITypeSymbol type, List<string> getOnly)
    {
        if (
            type is IArrayTypeSymbol
            {
                IsSZArray: true,
                ElementType.SpecialType: SpecialType.System_Byte
            }
        )
        {
            return [$".Type<byte[]>(static _ => {SimpleTypes.Services}.ByteArrayConverter)"];
        }

        if (CollectionTypes.Contract(type) is not { } collection)
        {
            return type is INamedTypeSymbol named ? ContractsOfClass(named, getOnly) : null;
        }

        var parts = CollectionTypes.PartsOf(type);
        if (parts is [var key, _] && !CanBeName(key))
        {
            return null;
        }

        List<string> calls = [collection];
        foreach (var part in parts)
        {
            var isValue = SimpleTypes.IsSimple(part) || SimpleTypes.WithoutNull(part).IsRecord;
            if (isValue && SimpleTypes.Converters(part, ConverterOf) is { } converters)
            {
                calls.Add(converters);
            }
            else if (ContractsOf(part, getOnly) is { } contracts)
            {
                calls.AddRange(contracts);
            }
            else
            {
                return null;
            }
        }

        return calls;
    }

    private static bool CanBeName(ITypeSymbol key) =>
        SimpleTypes.IsSimple(key)
        && ParameterShape.Underlying(key) is null
        && key.Json("JsonConverter") is null;

    /// <summary>Accepts only a class of which the JSON contains every member.</summary>
    private List<string>? ContractsOfClass(INamedTypeSymbol type, List<string> getOnly)
    {
        var classes = new List<INamedTypeSymbol>();
        for (var at = type; at.BaseType is not null; at = at.BaseType)
        {
            classes.Add(at);
        }

        if (
            type is not { TypeKind: TypeKind.Class, SpecialType: SpecialType.None }
            || !classes.TrueForAll(_state.IsInSource)
            || !compilation.IsSymbolAccessibleWithin(type, entity)
            || classes.Exists(one =>
                Outer.Contains(one.OriginalDefinition, SymbolEqualityComparer.Default)
            )
            || EntityMembers.SubtypesOf(type).Any()
            || type.AllInterfaces.Any(one =>
                one.SpecialType == SpecialType.System_Collections_IEnumerable
            )
            || !classes.SelectMany(one => one.GetMembers()).OfType<IFieldSymbol>().All(IsShown)
        )
        {
            return null;
        }

        var nested = new ShapeReader(entity, compilation, [])
        {
            Outer = [.. Outer, type.OriginalDefinition],
        };
        nested.ReadClass(type);
        if (nested.Error is not null || nested.Warnings.Count > 0 || nested._hasUnstored)
        {
            return null;
        }

        getOnly.AddRange(nested.GetOnly);
        return [.. nested._converters, string.Concat(nested._calls)];

        bool IsShown(IFieldSymbol field) =>
            field.IsStatic
            || (field.AssociatedSymbol ?? field) is var member
                && (
                    IsIgnored(member)
                    || (
                        IsVisible(member)
                        && EntityMembers.Of(type).Contains(member, SymbolEqualityComparer.Default)
                    )
                );
    }

    private void AddUnstored(string call)
    {
        _calls.Add(call);
        _hasUnstored = true;
    }

    private IMethodSymbol? ConstructorOf(INamedTypeSymbol type, List<ISymbol> members) =>
        type
            .InstanceConstructors.Where(one =>
                !type.IsAbstract
                && IsAccessible(one)
                && !EntityMembers.IsForbidden(one)
                && one.Parameters.All(parameter => MemberOf(parameter, members) is not null)
            )
            .OrderByDescending(one => one.Json("JsonConstructor") is not null)
            .ThenByDescending(one => one.Parameters.All(value => SimpleTypes.IsSimple(value.Type)))
            .ThenByDescending(one =>
                one.DeclaredAccessibility is Accessibility.Public or Accessibility.Internal
            )
            .ThenByDescending(one => one.Parameters.Length)
            .FirstOrDefault();

    /// <summary>Returns the members that are set when an instance is created.</summary>
    private List<ISymbol> WriteCreation(
        INamedTypeSymbol type,
        IMethodSymbol constructor,
        List<ISymbol> members
    )
    {
        var arguments = new List<ISymbol>();
        var calls = new List<string>();
        var values = string.Join(
            ", ",
            constructor.Parameters.Select(one => ValueOf(MemberOf(one, members)!, DefaultOf(one)))
        );
        var setsRequired =
            constructor.Find("System.Diagnostics.CodeAnalysis.SetsRequiredMembersAttribute")
            is not null;
        var required = string.Join(
            ", ",
            members
                .Where(one =>
                    !setsRequired
                    && one
                        is IPropertySymbol { IsRequired: true }
                            or IFieldSymbol { IsRequired: true }
                )
                .Select(one => $"@{one.Name} = {ValueOf(one, "default!")}")
        );
        var initializer = required.Length == 0 ? "" : $" {{ {required} }}";
        var name = Names.Of(type);
        _calls.Add($".Class<{name}>(static values => new {name}({values}){initializer})");
        _calls.AddRange(calls);
        return arguments;

        string ValueOf(ISymbol member, string missing)
        {
            var valueType = Names.OfNullable(EntityMembers.TypeOf(member));
            if (IsIgnored(member))
            {
                return $"({valueType})({missing})";
            }

            if (!arguments.Contains(member))
            {
                arguments.Add(member);
                calls.Add($".Argument<{valueType}>({Names.Literal(member.Name)}, {missing})");
            }

            return $"({valueType})values[{arguments.IndexOf(member)}]!";
        }
    }

    /// <summary>Returns whether the JSON contains the member.</summary>
    private bool ReadMember(
        INamedTypeSymbol type,
        ISymbol member,
        bool isArgument,
        List<ISymbol> fields
    )
    {
        var valueType = EntityMembers.TypeOf(member);
        var property = member as IPropertySymbol;
        var setter = EntityMembers.SetterOf(property);
        var hasState =
            isArgument
            || property is null
            || setter is not null
            || EntityMembers.IsAutomatic(property);
        var owner = Names.Of(member.ContainingType);
        var isInherited = !SymbolEqualityComparer.Default.Equals(member.ContainingType, type);
        var isRequired = isArgument || (setter is not null && !isInherited);

        // Another type may only resemble an id, and must not make an entity without the member fail.
        var canBeId =
            hasState
            && (
                isRequired
                || keyed.Contains(member.Name)
                || SimpleTypes.WithoutNull(valueType).IsRecord
            );
        var converters =
            canBeId || SimpleTypes.IsSimple(valueType)
                ? SimpleTypes.Converters(valueType, ConverterOf)
                : null;
        var access = $"{(isInherited ? $"(({owner})entity)" : "entity")}.@{member.Name}";
        var canGet =
            IsAccessible(property?.GetMethod ?? member) && !EntityMembers.IsForbidden(member);
        var name = Names.Literal(member.Name);
        var unstored = $".Unstored<{Names.Of(type)}>({name}, static entity => {access})";
        if (!hasState)
        {
            var isComparable =
                converters is not null
                || valueType.AllInterfaces.Any(one =>
                    one.SpecialType == SpecialType.System_Collections_IEnumerable
                );
            if (canGet && isComparable && EntityMembers.UsesField(property!, fields))
            {
                AddUnstored(unstored);
            }

            if (
                converters is null
                || (member.Json("JsonInclude") ?? member.Json("JsonPropertyName")) is null
            )
            {
                return false;
            }
        }

        // Any other get-only collection or object is a constant, or a result of the constructor.
        var isGetOnly =
            !isArgument && setter is null && member is not IFieldSymbol { IsReadOnly: false };
        var restore = converters is null && isGetOnly ? _state.CallOf(type, member) : null;
        List<string> getOnly = restore is null ? [] : [restore];
        if (
            converters is null
            && (!isGetOnly || restore is not null)
            && member.Json("JsonExtensionData") is null
            && ContractsOf(valueType, getOnly) is { } contracts
        )
        {
            _converters.AddRange(contracts);
            GetOnly.AddRange(getOnly);
        }
        else if (converters is null)
        {
            var reason = $"'{member.Name}' has the type '{Names.Short(valueType)}'";
            if (isRequired)
            {
                Error ??= reason + Hint;
            }
            else if (
                canGet
                && valueType.TypeKind
                    is not (TypeKind.Pointer or TypeKind.FunctionPointer or TypeKind.Delegate)
                && valueType.ContainingNamespace?.ToDisplayString() != "System.Threading"
            )
            {
                Warnings.Add(reason + " and is not stored");
                AddUnstored(unstored);
            }

            return false;
        }
        else
        {
            _converters.Add(converters);
        }

        var canSet =
            !EntityMembers.IsForbidden(member)
            && (
                member is IFieldSymbol field
                    ? !field.IsReadOnly && IsAccessible(field)
                    : setter is { IsInitOnly: false } && IsAccessible(setter)
            );

        // System.Text.Json never calls the setter of an argument, but [JsonRequired] needs one.
        var set =
            isArgument ? "static (_, _) => { }"
            : canSet ? $"static (entity, value) => {access} = value"
            : "null";
        var target =
            canGet && (set != "null" || !hasState || restore is not null) ? "null"
            : property is null ? $"typeof({owner}).GetField({name}, {Flags})"
            : setter is null && hasState && !isArgument
                ? $"typeof({owner}).GetField(\"<{member.Name}>k__BackingField\", {Flags})"
            : $"typeof({Names.Of((setter ?? member).ContainingType)}).GetProperty({name}, {Flags})";
        _calls.Add(
            $".Member<{Names.Of(type)}, {Names.OfNullable(valueType)}>({name}, "
                + $"{(canGet ? $"static entity => {access}" : "null")}, {set}, {target}, "
                + $"{MemberAttributes.Configure(member, ConverterOf)})"
        );
        return true;
    }

    /// <summary>Returns code that creates the converter of a member or an enum, or null.</summary>
    private string? ConverterOf(ISymbol symbol, ITypeSymbol value)
    {
        var attribute = symbol
            .GetAttributes()
            .FirstOrDefault(one =>
                one.AttributeClass?.Name == "JsonConverterAttribute"
                || one.AttributeClass?.BaseType?.Name == "JsonConverterAttribute"
            );
        if (attribute is null)
        {
            return null;
        }

        if (
            attribute.AttributeClass!.Name != "JsonConverterAttribute"
            || attribute.ConstructorArguments is not [{ Value: INamedTypeSymbol converter }]
            || !converter.InstanceConstructors.Any(one =>
                one.Parameters.IsEmpty && IsAccessible(one)
            )
        )
        {
            Warnings.Add($"the converter of '{symbol.Name}' cannot be created and has no effect");
            return null;
        }

        // Only the generic form of this converter works in native programs.
        var name = Names.Of(converter);
        return name == "global::System.Text.Json.Serialization.JsonStringEnumConverter"
            ? $"new {name}<{Names.Of(value)}>()"
            : $"new {name}()";
    }

    private bool IsAccessible(ISymbol symbol) =>
        compilation.IsSymbolAccessibleWithin(symbol, entity)
        && (
            symbol.DeclaredAccessibility is Accessibility.Public or Accessibility.Internal
            || SymbolEqualityComparer.Default.Equals(symbol.ContainingType, entity)
        );

    private bool IsVisible(ISymbol member) =>
        member.DeclaredAccessibility == Accessibility.Public
        || (
            member is IPropertySymbol { DeclaredAccessibility: Accessibility.Internal }
            && IsAccessible(member)
        )
        || member.Json("JsonInclude") is not null;

    /// <summary>Returns whether only an initializer can give a value to a missing member.</summary>
    private static bool IsNeeded(ISymbol member, IParameterSymbol? parameter)
    {
        var type = parameter?.Type ?? EntityMembers.TypeOf(member);
        var isNullable = type.IsValueType
            ? ParameterShape.Underlying(type) is not null
            : type.NullableAnnotation != NullableAnnotation.NotAnnotated;
        return !isNullable
            && parameter is not { HasExplicitDefaultValue: true }
            && MemberAttributes.IgnoreConditionOf(member)
                is not ("WhenWritingDefault" or "WhenWriting");
    }

    private static bool IsIgnored(ISymbol member) =>
        MemberAttributes.IgnoreConditionOf(member) == "Always";

    private static ISymbol? MemberOf(IParameterSymbol parameter, List<ISymbol> members) =>
        members.Find(member =>
            parameter.RefKind is RefKind.None or RefKind.In
            && string.Equals(member.Name, parameter.Name, StringComparison.OrdinalIgnoreCase)
            && SymbolEqualityComparer.Default.Equals(EntityMembers.TypeOf(member), parameter.Type)
        );

    private static string DefaultOf(IParameterSymbol parameter)
    {
        if (parameter is not { HasExplicitDefaultValue: true, ExplicitDefaultValue: { } value })
        {
            return "default!";
        }

        var literal = value switch
        {
            double.NaN or float.NaN => "double.NaN",
            double.PositiveInfinity or float.PositiveInfinity => "double.PositiveInfinity",
            double.NegativeInfinity or float.NegativeInfinity => "double.NegativeInfinity",
            DateTime time => $"new global::System.DateTime({time.Ticks})",
            _ => SymbolDisplay.FormatPrimitive(value, quoteStrings: true, false) + SuffixOf(value),
        };
        return $"({Names.OfNullable(parameter.Type)})({literal})";
    }

    private static string SuffixOf(object value) =>
        value switch
        {
            decimal => "m",
            float => "f",
            double => "d",
            _ => "",
        };
}
