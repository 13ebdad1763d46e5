using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Reads parameters that receive a part of the key that triggered the function.</summary>
internal static class PartArgument
{
    private const string Keys = "global::Waverless.Runtime.FunctionContextKeyExtensions";

    /// <summary>Reads a parameter that has the same name as a placeholder in a key pattern.</summary>
    public static Argument Read(Parameter parameter)
    {
        var type = ParameterShape.Underlying(parameter.Type) ?? parameter.Type;
        var (whole, part) = (Names.Of(parameter.Type), Names.Of(type));
        var name = Names.Literal(parameter.Name);
        if (!QueryParsers.Implements(type, "ISpanParsable"))
        {
            var isOptional = ParameterShape.IsOptional(parameter) ? "true" : "false";
            var id = $"{Keys}.GetKeyId(context, {name}, typeof({part}), {isOptional})";
            return new Argument(whole, $"({whole})({id} ?? default({whole}))!");
        }

        if (!ParameterShape.IsOptional(parameter))
        {
            return new Argument(whole, $"{Keys}.GetKeyPart<{part}>(context, {name})");
        }

        var found = $"{Keys}.TryGetKeyPart<{part}>(context, {name}, out var part_{parameter.Name})";
        var substitute = ParameterShape.DefaultValueOf(parameter);
        return new Argument(whole, $"{found} ? part_{parameter.Name} : {substitute}");
    }
}
