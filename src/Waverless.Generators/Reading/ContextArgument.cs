using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Reads parameters that receive the function context or a property of it.</summary>
internal static class ContextArgument
{
    private const string Identity = "global::System.Security.Claims.ClaimsIdentity";
    private const string Keys = "global::Waverless.Runtime.FunctionContextKeyExtensions";

    /// <summary>
    /// Returns the argument that generated code passes for a parameter. Null if the parameter
    /// receives neither the function context nor one of its properties.
    /// </summary>
    public static Argument? Read(Parameter parameter)
    {
        var type = Names.Of(parameter.Type);
        var value = type switch
        {
            Names.Context => "context",
            Names.User => ParameterShape.IsOptional(parameter)
                ? "context.User"
                : $"context.User ?? new {Names.User}(new {Identity}())",
            Names.Token => "context.CancellationToken",
            Names.Events => "context.Events",
            Names.Key => $"{Keys}.GetKey(context)",
            Names.Key + "?" => "context.Key",
            _ => null,
        };
        return value is null ? null : new Argument(type, value);
    }

    /// <summary>Returns whether a function can read its payload through a parameter.</summary>
    public static bool ReachesPayload(Parameter parameter) =>
        Names.Of(parameter.Type) is Names.Context or Names.Events;
}
