using System.Diagnostics.CodeAnalysis;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Reads named values of HTTP requests: query parameters, route values and headers.</summary>
internal static class RequestValue
{
    /// <exception cref="InvocationRefusedException">The value cannot be parsed.</exception>
    public static bool TryRead<T>(
        FunctionContext context,
        RequestPart part,
        string name,
        QueryParser<T> parser,
        [MaybeNullWhen(false)] out T value
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(name);
        if (Find(context, part, name) is not { } text)
        {
            value = default;
            return false;
        }

        return parser(text, out value)
            ? true
            : throw Reject(
                name,
                $"The {Kind(part)} '{name}' of '{context.Address}' is '{text}'; expected "
                    + $"{Expected(typeof(T))}."
            );
    }

    /// <summary>
    /// Returns the exception for a call that lacks a required query parameter, route value or header.
    /// </summary>
    public static InvocationRefusedException Missing(
        FunctionContext context,
        RequestPart part,
        string name,
        Type type
    )
    {
        var place =
            part == RequestPart.Header ? "headers"
            : part == RequestPart.Route && context.Values?.Route is not null ? "route"
            : "query string";
        var why = WebPayload.IsRequest(context)
            ? $"it is missing from the {place}. Expected {Expected(type)}."
            : $"this call is of kind {context.Trigger} and has no {place}. Make the parameter "
                + "nullable to accept such calls.";
        return Reject(name, $"'{context.Address}' needs the {Kind(part)} '{name}', but {why}");
    }

    private static InvocationRefusedException Reject(string name, string why) =>
        new(InvocationStatus.BadPayload, why)
        {
            Invalid = new InvalidFields([KeyValuePair.Create(name, why)]),
        };

    private static string? Find(FunctionContext context, RequestPart part, string name) =>
        part switch
        {
            RequestPart.Header => context.Values is { } values
                ? RequestValues.Find(values.Headers, name)
                : null,
            RequestPart.Route when context.Values?.Route is { } route => RequestValues.Find(
                route,
                name
            ),
            _ => WebPayload.QueryValueOf(context, name),
        };

    private static string Kind(RequestPart part) =>
        part == RequestPart.Header ? "header" : "parameter";

    private static string Expected(Type type) =>
        type.IsEnum ? $"one of {string.Join(", ", Enum.GetNames(type))}" : TypeText.Of(type);
}
