using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading;

/// <summary>Converts the attributes of a class to calls that configure its app.</summary>
internal static class AppSettingsReader
{
    /// <summary>Returns calls of the methods in <c>WaverlessBuilderExtensions</c>.</summary>
    public static IEnumerable<string> Read(
        INamedTypeSymbol type,
        AttributeData functions,
        string app
    )
    {
        var settings = string.Concat(
            functions
                .NamedArguments.Where(one => !one.Value.IsNull)
                .Select(one =>
                    one.Key switch
                    {
                        "Partitions" or "Scheduler" or "OutputQuota" =>
                            $".{one.Key}({CodeOf(one.Value)})",
                        "Concurrency" or "Queue" =>
                            $".Defaults(static f => f.{one.Key}({CodeOf(one.Value)}))",
                        _ => "",
                    }
                )
        );
        var quota = $"{Named(functions, "QuotaBytes")}, {Named(functions, "QuotaKeys")}";
        settings += quota == "null, null" ? "" : $".Quota({quota})";
        if (settings.Length > 0)
        {
            yield return $"ConfigureApp(waverless, {Names.Literal(app)}, static app => app{settings})";
        }

        foreach (var share in type.GetAttributes().Where(one => one.Is(Names.Shares)))
        {
            var arguments = string.Join(", ", share.ConstructorArguments.Select(CodeOf));
            yield return $"Share(waverless, {Names.Literal(app)}, {arguments})";
        }
    }

    /// <summary>Returns an argument of an attribute as C# code.</summary>
    public static string CodeOf(TypedConstant value) =>
        value switch
        {
            { IsNull: true } => "null",
            { Kind: TypedConstantKind.Array } =>
                $"new {Names.Of(value.Type!)} {{ {string.Join(", ", value.Values.Select(CodeOf))} }}",
            { Kind: TypedConstantKind.Enum } =>
                $"({Names.Of(value.Type!)})({SettingsReader.Number(value.Value)})",
            _ => value.Value switch
            {
                string text => Names.Literal(text),
                bool flag => flag ? "true" : "false",
                ITypeSymbol type => $"typeof({Names.Of(type)})",
                var number => SettingsReader.Number(number),
            },
        };

    private static string Named(AttributeData attribute, string name) =>
        CodeOf(attribute.NamedArguments.FirstOrDefault(one => one.Key == name).Value);
}
