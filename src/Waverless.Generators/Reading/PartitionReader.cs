using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Reads the partition key of a method, and reports the mistakes that one method shows.</summary>
/// <remarks>The host checks the rest when it starts, with the key patterns of the whole app.</remarks>
internal sealed class PartitionReader(
    IMethodSymbol method,
    IEnumerable<Argument> arguments,
    List<Finding> findings
)
{
    private readonly List<(Parameter Parameter, string? Source)> _inputs = method
        .Parameters.Select(Parameter.Of)
        .Zip(
            arguments,
            (one, value) =>
                one.IsGroup
                    ? one.Members.Zip(
                        value.Members,
                        (member, part) => (Parameter: member, part.Source)
                    )
                    : [(Parameter: one, value.Source)]
        )
        .SelectMany(group => group)
        .Where(one => one.Source is not (null or Argument.Form))
        .ToList();

    private IEnumerable<Parameter> Inputs => _inputs.Select(one => one.Parameter);

    // With tenants, every function and key has a partition key. The host checks apps without tenants.
    private bool HasTenants =>
        method.ContainingAssembly is ISourceAssemblySymbol { Compilation: var program }
        && program.SyntaxTrees.Any(tree =>
            tree.GetRoot().DescendantTokens().Any(token => token.Text == "UseTenants")
        );

    private bool IsHttp => method.IsBoundAsRequest();

    /// <summary>Returns the keys that a method has or inherits, nearest first.</summary>
    public static IEnumerable<AttributeData> KeysOf(IMethodSymbol method) =>
        SettingsReader
            .SourcesOf(method)
            .Select(one => one.Find(Names.PartitionBy))
            .OfType<AttributeData>();

    /// <summary>Returns whether a placeholder has the name of a method's partition key.</summary>
    public static bool IsKey(IMethodSymbol method, string placeholder) =>
        KeysOf(method).Any(key => IsSame(NameOf(key).Split('.').Last(), placeholder));

    /// <summary>Checks the key, and returns the builder calls that its attribute needs.</summary>
    public IEnumerable<string> Read()
    {
        // The host checks the key of a function with [EachTenant] or [AcrossTenants].
        var hasTenants = SettingsReader
            .SourcesOf(method)
            .SelectMany(SettingsReader.SettingsOf)
            .Any(one => one.AttributeClass!.ContainingNamespace.Name == "Tenancy");
        var source = SettingsReader
            .SourcesOf(method)
            .Find(one => one.Find(Names.PartitionBy) is not null);
        if (source?.Find(Names.PartitionBy) is not { } key)
        {
            if (!hasTenants)
            {
                CheckKeyless();
            }

            return [];
        }

        // The host's options decide whether the key of an interface applies, so the host checks that key.
        var payload = _inputs.Find(one => one.Source == Argument.Payload).Parameter;
        if (
            !hasTenants
            && (
                source is ITypeSymbol
                    ? IsHttp
                    : source.ContainingType.TypeKind != TypeKind.Interface
            )
        )
        {
            Check(key, payload);
        }

        return [$".NamesPayload({Names.Literal(payload?.Name ?? "")})"];
    }

    /// <summary>Returns the setting for a key whose parameter has another name in the request.</summary>
    public IEnumerable<string> PlaceOfRenamed(AttributeData key) =>
        key.NamedArguments.Any(one => one.Value.Value is string) || IsInRoute(NameOf(key))
            ? []
            : (
                from input in Inputs
                let facts = RequestArgument.FactsOf(input)
                where
                    facts.From is "Header" or "Query"
                    && IsSame(input.Name, NameOf(key))
                    && !IsSame(facts.ValueName, NameOf(key))
                select $"{facts.From} = {Names.Literal(facts.ValueName!)}"
            ).Take(1);

    private bool IsInRoute(string name) =>
        RequestArgument.Of(method, []).RouteNames?.Any(one => IsSame(one, name)) == true;

    private void Check(AttributeData key, Parameter? payload)
    {
        var name = NameOf(key);
        var places = key.NamedArguments.Count(one => one.Value.Value is string);
        var isFound =
            places > 0
            || (!IsHttp && (method.Find(Names.Kv) ?? method.Find(Names.AllKeys)) is not null)
            || PlaceOfRenamed(key).Any()
            || IsInRoute(name)
            || Inputs.Any(one => IsSame(RequestArgument.FactsOf(one).ValueName, name))
            || name.Split('.').Aggregate(payload?.Type, MemberOf) is not null;
        var reason =
            places > 1 ? "has several sources; set only one of Header, Claim, Query and Member"
            : method.Find(Names.Timer) is not null
                ? "cannot come from a timer; let a function without a key send a message for each key"
            : isFound ? null
            : "matches no route value, parameter or payload member; use the name that the request has, "
                + "or set Header, Claim, Query or Member";
        if (reason is not null)
        {
            findings.Add(
                Finding.At(
                    Rules.BadPartitionKey,
                    method.Locations.FirstOrDefault(),
                    name,
                    method.Name,
                    reason
                )
            );
        }

        foreach (
            var (attribute, data, _) in AtomicWrites()
                .Where(one => !one.IsPartitioned && !HasTenants)
        )
        {
            findings.Add(
                Finding.At(
                    Rules.WritesUnpartitioned,
                    Names.LocationOf(attribute, method),
                    method.Name,
                    name,
                    data
                )
            );
        }
    }

    /// <summary>Requests and scheduled timers cannot inherit a key.</summary>
    private void CheckKeyless()
    {
        var writes = AtomicWrites().ToList();
        if (
            (method.TakesRequests() || method.Find(Names.Timer) is not null)
            && writes.Find(one => one.IsPartitioned) is ({ } attribute, var data, _)
            && !HasTenants
        )
        {
            findings.Add(
                Finding.At(
                    Rules.MissingPartitionKey,
                    Names.LocationOf(attribute, method),
                    method.Name,
                    data
                )
            );
        }
    }

    /// <summary>Returns the written entities and single keys. Other patterns depend on the app.</summary>
    private IEnumerable<(AttributeData Attribute, string Data, bool IsPartitioned)> AtomicWrites()
    {
        var settings = method.Find(Names.Function)?.NamedArguments ?? [];
        if (settings.Any(one => one.Key == "Commit" && WorkflowReader.IsImmediate(one.Value)))
        {
            yield break;
        }

        foreach (var attribute in method.GetAttributes())
        {
            if (
                attribute.Is(Names.WritesEntity)
                && attribute.AttributeClass!.TypeArguments[0] is var type
                && type.Find(Names.Entity) is not null
            )
            {
                yield return (attribute, type.Name, HasKey(type));
            }
            else if (attribute.Is(Names.Writes) || attribute.Is(Names.Deletes))
            {
                foreach (
                    var key in SettingsReader.Texts(attribute).Where(one => !one.Contains('{'))
                )
                {
                    yield return (attribute, key, false);
                }
            }
        }
    }

    private static bool HasKey(ITypeSymbol? entity) =>
        entity is not null
        && (
            entity
                .Find(Names.Entity)
                ?.NamedArguments.FirstOrDefault(one => one.Key == "PartitionBy")
                is { Key: not null } own
                ? !own.Value.IsNull
                : HasKey(entity.BaseType)
        );

    /// <summary>Returns the type of the member with a C# or JSON name. Null if there is none.</summary>
    private static ITypeSymbol? MemberOf(ITypeSymbol? type, string name)
    {
        const string JsonName = "System.Text.Json.Serialization.JsonPropertyNameAttribute";
        if (type is null)
        {
            return null;
        }

        type = ParameterShape.Underlying(type) ?? type;
        var member = type.GetMembers()
            .Concat(type.AllInterfaces.SelectMany(one => one.GetMembers()))
            .Where(one => one is IPropertySymbol or IFieldSymbol)
            .FirstOrDefault(one =>
                IsSame(one.Name, name)
                || IsSame(one.Name, string.Concat(name.Split('_', '-')))
                || (one.Find(JsonName) is { } json && IsSame(NameOf(json), name))
            );
        return (member as IPropertySymbol)?.Type
            ?? (member as IFieldSymbol)?.Type
            ?? MemberOf(type.BaseType, name);
    }

    private static string NameOf(AttributeData attribute) =>
        attribute.ConstructorArguments.FirstOrDefault().Value as string ?? "";

    private static bool IsSame(string? one, string other) =>
        string.Equals(one, other, StringComparison.OrdinalIgnoreCase);
}
