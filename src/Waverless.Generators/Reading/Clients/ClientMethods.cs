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
    /// requests nor calls from other functions, or if it reads a form.
    /// </summary>
    public static ClientMethod? Read(IMethodSymbol method, FunctionMethod function, JsonTypes json)
    {
        var isCalled =
            method.Find(Names.Http) is not null
            || method.Find(Names.Rpc) is not null
            || Names.TriggerAttributes.All(name =>
                name == Names.Function || method.Find(name) is null
            );
        var sendsForm = function.Arguments.Any(one =>
            one.Members.Append(one).Any(part => part.Source == Argument.Form)
        );
        if (!isCalled || sendsForm || function.Workflow is not null)
        {
            return null;
        }

        var (result, call, metadata) = ResultOf(method, json);
        return new ClientMethod(
            function.Address,
            method.Name.EndsWith(AsyncSuffix, StringComparison.Ordinal)
                ? method.Name
                : method.Name + AsyncSuffix,
            result,
            call,
            metadata,
            new EquatableArray<ClientParameter>([
                .. method
                    .Parameters.Zip(
                        function.Arguments,
                        (one, argument) => Read(Parameter.Of(one), argument, json)
                    )
                    .Where(parameter => parameter.Input.Length > 0),
            ])
        );
    }

    /// <summary>
    /// Returns the type that a client gets from a function, the method of <c>FunctionCaller</c> that reads
    /// the type, and its JSON metadata. The metadata is null if the response is not JSON.
    /// </summary>
    public static (string Type, string Call, string? Json) ResultOf(
        IMethodSymbol method,
        JsonTypes json
    )
    {
        var type = ReturnValueReader.ValueOf(method);
        var (result, call) = type is null
            ? (Names.Result, "Call")
            : Names.Of(type) switch
            {
                "string" => ("string", "CallText"),
                "byte[]" or Names.Memory => ("byte[]", "CallBytes"),
                _ when ReturnValueReader.IsStream(type) => ("byte[]", "CallBytes"),
                _ when json.Accepts(type) => (Names.OfNullable(type), "CallJson"),
                _ => (Names.Result, "Call"),
            };
        return (result, call, call == "CallJson" ? MetadataOf(type!, json) : null);
    }

    private static ClientParameter Read(Parameter parameter, Argument argument, JsonTypes json)
    {
        var name = $"@{parameter.Name}";
        var inputs = parameter.IsGroup
            ? parameter.Members.Zip(
                argument.Members,
                (member, value) =>
                    InputOf(member, $"{name}.@{PropertyOf(parameter, member)}", value.Source, json)
            )
            : [InputOf(parameter, name, argument.Source, json)];
        return new ClientParameter(
            Names.OfNullable(parameter.Type),
            name,
            parameter.HasExplicitDefaultValue ? ParameterShape.DefaultValueOf(parameter) : null,
            string.Concat(inputs)
        );
    }

    /// <summary>Returns the name of the property that contains the value of a group's member.</summary>
    private static string PropertyOf(Parameter group, Parameter member) =>
        group
            .Type.GetMembers()
            .OfType<IPropertySymbol>()
            .FirstOrDefault(one => one.Name.Equals(member.Name, StringComparison.OrdinalIgnoreCase))
            ?.Name
        ?? member.Name;

    /// <summary>Returns the call that sends a value. Empty if clients do not send the value.</summary>
    public static string InputOf(Parameter parameter, string name, string? source, JsonTypes json)
    {
        var known = json.PayloadTypeOf(parameter.Type);
        return source switch
        {
            null => "",
            Argument.Payload => Names.Of(parameter.Type) switch
            {
                "string" => $".Text({name})",
                "byte[]" or Names.Memory or Names.Sequence => $".Bytes({name})",
                Names.Payload => $".Payload({name})",
                Names.Stream =>
                    $".Payload({Names.Payload}.From({Names.PipeReader}.Create({name})))",
                Names.PipeReader => $".Payload({Names.Payload}.From({name}))",
                _ => $".Json({name}, {MetadataOf(known, json)})",
            },
            _ => $".{source}, {name})",
        };
    }

    public static string MetadataOf(ITypeSymbol type, JsonTypes json) =>
        $"({Metadata}<{Names.Of(type)}>){json.SourceOf(Names.Of(type))}"
        + $".GetTypeInfo(typeof({Names.Of(type)}))!";
}
