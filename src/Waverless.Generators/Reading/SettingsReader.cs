using System.Collections.Immutable;
using System.Globalization;
using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading;

/// <summary>Converts the attributes of a method to calls of the function's builder.</summary>
internal static class SettingsReader
{
    private static readonly string[] KeyTriggers = ["OnSet", "OnNew", "OnDelete"];

    public static IEnumerable<string> Read(IMethodSymbol method, List<Finding> findings)
    {
        var settings = new List<string>(AppSettingsReader.AffinityOf(method));
        settings.AddRange(Limits(method));
        foreach (var attribute in method.GetAttributes())
        {
            settings.AddRange(Calls(attribute));
            foreach (var call in new[] { "Reads", "Writes", "Deletes" })
            {
                if (attribute.Is($"Waverless.Functions.{call}Attribute"))
                {
                    settings.AddRange(Patterns(method, attribute, call, findings));
                }
            }
        }

        return settings;
    }

    /// <summary>Returns the limits of a method, its class and their bases. The nearest cost wins.</summary>
    private static IEnumerable<string> Limits(IMethodSymbol method)
    {
        var nearer = new HashSet<string>();
        foreach (var symbol in LimitSources(method))
        {
            var own = symbol
                .GetAttributes()
                .Where(one => one.Is(Names.Limit) && !nearer.Contains(Text(one)))
                .ToList();
            foreach (var limit in own)
            {
                nearer.Add(Text(limit));
                var cost = limit.NamedArguments.FirstOrDefault(one => one.Key == "Cost").Value;
                yield return $".Limit({Text(limit)}, {Number(cost.Value ?? 1)})";
            }
        }
    }

    /// <summary>Returns a method, its bases, its interface methods and its classes, nearest first.</summary>
    private static List<ISymbol> LimitSources(IMethodSymbol method)
    {
        var sources = new List<ISymbol>();
        for (var one = method; one is not null; one = one.OverriddenMethod)
        {
            sources.Add(one);
        }

        var implemented =
            from contract in method.ContainingType.AllInterfaces
            from member in contract.GetMembers(method.Name)
            let target = method.ContainingType.FindImplementationForInterfaceMember(member)
            where sources.Exists(one => SymbolEqualityComparer.Default.Equals(one, target))
            select member;
        sources.AddRange(implemented.ToList());
        for (var type = method.ContainingType; type is not null; type = type.BaseType)
        {
            sources.Add(type);
        }

        return sources;
    }

    private static IEnumerable<string> Calls(AttributeData attribute) =>
        attribute.AttributeClass?.OriginalDefinition.ToDisplayString() switch
        {
            Names.ReadsEntity => [$".Reads<{EntityOf(attribute)}>()"],
            Names.WritesEntity => [$".Writes<{EntityOf(attribute)}>()"],
            Names.Function => attribute
                .NamedArguments.Select(argument => SettingCall(argument.Key, argument.Value))
                .OfType<string>(),
            Names.Http => Verbs(attribute).Concat(RespondAsync(attribute)),
            Names.Rpc => [".Rpc()"],
            Names.Queue => [".OnMessage()"],
            Names.OnDeadLetter => [$".OnDeadLetter({Literals(Values(attribute))})"],
            Names.Timer => [Timer(attribute)],
            Names.Kv => [$".{KeyTrigger(attribute)}({Text(attribute)})"],
            Names.Debounce => [Debounce(attribute)],
            Names.AllKeys => [AllKeys(attribute)],
            Names.Retry => [RetrySetting.Read(attribute)],
            Names.Batch => [Batch(attribute)],
            Names.Sends => Texts(attribute).Select(target => $".Sends({Names.Literal(target)})"),
            _ => [],
        };

    private static string EntityOf(AttributeData attribute) =>
        attribute.AttributeClass is { TypeArguments: [var type] } ? Names.Of(type) : "";

    private static IEnumerable<string> Patterns(
        IMethodSymbol method,
        AttributeData attribute,
        string call,
        List<Finding> findings
    )
    {
        foreach (var pattern in Texts(attribute))
        {
            if (PlaceholderNames.Check(pattern, out _) is { } reason)
            {
                var place = Names.LocationOf(attribute, method);
                findings.Add(Finding.At(Rules.BadPattern, place, pattern, reason));
            }

            yield return $".{call}({Names.Literal(pattern)})";
        }
    }

    private static IEnumerable<string> Verbs(AttributeData attribute)
    {
        var verbs = Values(attribute).Select(verb => verb.Value).OfType<int>().ToList();
        var route = RequestArgument.RouteOf(attribute) is { } text ? Names.Literal(text) : "";
        var next = route.Length > 0 ? $", {route}" : "";
        return verbs.Count == 0
            ? [$".Get({route})", $".Post({route})"]
            : verbs.Select(verb => $".Http((global::Waverless.Apps.HttpVerb){Number(verb)}{next})");
    }

    private static IEnumerable<string> RespondAsync(AttributeData attribute) =>
        from argument in attribute.NamedArguments
        where argument is { Key: "RespondAsync", Value.Value: false }
        select ".DisableRespondAsync()";

    private static string AllKeys(AttributeData attribute) =>
        attribute
            .NamedArguments.Select(named => named.Value.Value)
            .FirstOrDefault(one => one is not null) switch
        {
            null => $".OnAllKeys({Literals(Values(attribute))})",
            string key => $".OnAllParts({Literals(Values(attribute))}, {Names.Literal(key)})",
            var count => $".OnAllParts({Literals(Values(attribute))}, {Number(count)})",
        };

    private static string KeyTrigger(AttributeData attribute)
    {
        var kind = attribute.NamedArguments.FirstOrDefault(argument => argument.Key == "On");
        var index = kind.Value.Value as int? ?? 0;
        return KeyTriggers[index >= 0 && index < KeyTriggers.Length ? index : 0];
    }

    private static string? SettingCall(string name, TypedConstant value) =>
        name switch
        {
            "FormerNames" when !value.IsNull => $".FormerNames({Literals(value.Values)})",
            "ContentType" when value.Value is string type => $".ContentType({Names.Literal(type)})",
            "TimeoutMs" => $".Timeout({Milliseconds(value.Value)})",
            "OnPoison" => $".OnPoison((global::Waverless.Apps.PoisonPolicy){Number(value.Value)})",
            "ValueAtEvent" => value.Value is true ? ".ValueAtEvent()" : null,
            "Concurrency" or "Queue" or "BacklogPerKey" => $".{name}({Number(value.Value)})",
            "Isolation" or "Idempotent" => $".{name}({AppSettingsReader.CodeOf(value)})",
            "Body" => $".Body({Number(value.Value)}L)",
            "Commit" => $".Commit((global::Waverless.Apps.CommitMode){Number(value.Value)})",
            "History" => $".History((global::Waverless.Apps.HistoryMode){Number(value.Value)})",
            _ => null,
        };

    /// <summary>Formats strings as a comma-separated list of C# literals.</summary>
    private static string Literals(ImmutableArray<TypedConstant> texts) =>
        string.Join(", ", texts.Select(text => Names.Literal(text.Value as string ?? "")));

    private static string Debounce(AttributeData attribute)
    {
        var times = attribute.ConstructorArguments.Select(time => Milliseconds(time.Value));
        return $".Debounce({string.Join(", ", times)})";
    }

    private static string Timer(AttributeData attribute)
    {
        var options = attribute.NamedArguments.Select(named =>
            named.Key switch
            {
                "Zone" => $", zone: {Names.Literal(named.Value.Value as string ?? "")}",
                "Misfire" =>
                    $", misfire: (global::Waverless.Apps.MisfirePolicy){Number(named.Value.Value)}",
                "MayOverlap" => named.Value.Value is true ? ", mayOverlap: true" : "",
                _ => "",
            }
        );
        return $".Timer({Text(attribute)}{string.Concat(options)})";
    }

    private static string Batch(AttributeData attribute)
    {
        var arguments = attribute.ConstructorArguments;
        var events = arguments.ElementAtOrDefault(0).Value;
        var within = arguments.ElementAtOrDefault(1).Value;
        return $".Batch({Number(events)}, {Milliseconds(within)})";
    }

    /// <summary>Returns C# code that creates a <c>TimeSpan</c> from a number of milliseconds.</summary>
    public static string Milliseconds(object? value) =>
        $"global::System.TimeSpan.FromMilliseconds({Number(value)}L)";

    /// <summary>Returns a number as C# code.</summary>
    public static string Number(object? value) =>
        Convert.ToString(value, CultureInfo.InvariantCulture) ?? "0";

    private static string Text(AttributeData attribute) =>
        Names.Literal(attribute.ConstructorArguments.FirstOrDefault().Value as string ?? "");

    public static IEnumerable<string> Texts(AttributeData attribute) =>
        Values(attribute).Select(value => value.Value as string ?? "");

    private static ImmutableArray<TypedConstant> Values(AttributeData attribute) =>
        attribute.ConstructorArguments is [.., { Kind: TypedConstantKind.Array, IsNull: false } all]
            ? all.Values
            : [];
}
