using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Reads parameters that receive the payload as text or bytes.</summary>
internal static class PlainPayload
{
    /// <summary>Expression for the bytes of the payload.</summary>
    public const string Bytes = $"await {Payloads}.ReadBytesAsync(context)";

    public const string Payloads = "global::Waverless.Runtime.FunctionContextPayloadExtensions";

    private const string Copy = "global::System.Buffers.BuffersExtensions.ToArray";

    /// <summary>
    /// Returns the argument expression that passes the payload to a parameter. Null if the parameter's
    /// type is neither text nor bytes.
    /// </summary>
    public static Argument? Read(Parameter parameter)
    {
        var type = Names.Of(parameter.Type);
        var name = RequestArgument.IsBody(parameter) ? "" : parameter.Name;
        switch (type)
        {
            case Names.Payload:
                return new Argument(type, "context.Payload");
            case Names.Stream:
                return new Argument(type, $"{Names.Streams}.OpenPayload(context)");
            case Names.PipeReader:
                return new Argument(type, $"{type}.Create({Names.Streams}.OpenPayload(context))");
            case Names.Sequence:
                return new Argument(type, Bytes, IsAwaited: true);
            case "string":
                var read =
                    parameter.Type.NullableAnnotation == NullableAnnotation.Annotated
                        ? "ReadNullableTextAsync"
                        : "ReadTextAsync";
                return OrElse(parameter, $"await {Payloads}.{read}(context, \"{name}\")");
            case "byte[]":
                return OrElse(parameter, $"{Copy}({Bytes})");
            case Names.Memory:
                return new Argument(type, $"{Copy}({Bytes})", IsAwaited: true);
            default:
                return null;
        }
    }

    /// <summary>
    /// Returns an argument expression for <paramref name="value"/>. For an optional parameter, the
    /// expression uses the parameter's default value if the payload is empty.
    /// </summary>
    public static Argument OrElse(Parameter parameter, string value)
    {
        var type = Names.Of(parameter.Type);
        return ParameterShape.IsOptional(parameter)
            ? new Argument(
                type,
                $"({Bytes}).IsEmpty ? {ParameterShape.DefaultValueOf(parameter)} : {value}",
                IsAwaited: true
            )
            : new Argument(type, value, IsAwaited: true);
    }
}
