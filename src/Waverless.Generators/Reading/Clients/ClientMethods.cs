using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading.Clients;

/// <summary>Creates the methods of a client from the methods of functions.</summary>
internal static class ClientMethods
{
    private const string AsyncSuffix = "Async";

    private const string Metadata = "global::System.Text.Json.Serialization.Metadata.JsonTypeInfo";

    /// <summary>
    /// Returns the client method that calls a function. Null if the function accepts neither HTTP
    /// requests nor calls from other functions.
    /// </summary>
    public static ClientMethod? Read(IMethodSymbol method, FunctionMethod function, JsonTypes json)
    {
        var isCalled =
            method.Find(Names.Http) is not null
            || method.Find(Names.Rpc) is not null
            || Names.TriggerAttributes.All(name =>
                name == Names.Function || method.Find(name) is null
            );
        if (!isCalled)
        {
            return null;
        }

        var type = ReturnValueReader.ValueOf(method);
        var (result, call) = type is null
            ? (Names.Result, "Call")
            : Names.Of(type) switch
            {
                "string" => ("string", "CallText"),
                "byte[]" or Names.Memory => ("byte[]", "CallBytes"),
                _ when json.Contains(type) => (Names.OfNullable(type), "CallJson"),
                _ => (Names.Result, "Call"),
            };
        return new ClientMethod(
            function.Address,
            method.Name.EndsWith(AsyncSuffix, StringComparison.Ordinal)
                ? method.Name
                : method.Name + AsyncSuffix,
            result,
            call,
            call == "CallJson" ? MetadataOf(type!, json) : null,
            new EquatableArray<ClientParameter>([
                .. method
                    .Parameters.Zip(function.Arguments, (one, argument) => (one, argument.Source))
                    .Where(pair => pair.Source is not null)
                    .Select(pair => Read(pair.one, pair.Source!, json)),
            ])
        );
    }

    private static ClientParameter Read(IParameterSymbol parameter, string source, JsonTypes json)
    {
        var name = $"@{parameter.Name}";
        var known = json.Contains(parameter.Type)
            ? parameter.Type
            : ParameterShape.Underlying(parameter.Type) ?? parameter.Type;
        var input = source switch
        {
            Argument.Payload => Names.Of(parameter.Type) switch
            {
                "string" => $".Text({name})",
                "byte[]" or Names.Memory or Names.Sequence => $".Bytes({name})",
                Names.Payload => $".Payload({name})",
                _ => $".Json({name}, {MetadataOf(known, json)})",
            },
            _ => $".{source}, {name})",
        };
        return new ClientParameter(
            Names.OfNullable(parameter.Type),
            name,
            parameter.HasExplicitDefaultValue ? ParameterShape.DefaultValueOf(parameter) : null,
            input
        );
    }

    private static string MetadataOf(ITypeSymbol type, JsonTypes json) =>
        $"({Metadata}<{Names.Of(type)}>){json.Context}.Default.GetTypeInfo(typeof({Names.Of(type)}))!";
}
