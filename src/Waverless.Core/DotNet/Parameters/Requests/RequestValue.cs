using System.Diagnostics.CodeAnalysis;
using Waverless.Invocations;
using Waverless.Runtime.Managed.Rules;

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
        // Browsers send empty values for the fields that a user has left blank.
        if (
            KeyCopies.Fill(context, part, name, Find(context, part, name)) is not { } text
            || (text.Length == 0 && typeof(T) != typeof(string))
        )
        {
            value = default;
            return false;
        }

        value = Parse(context, part, name, parser, text);
        return true;
    }

    /// <summary>Returns all values with a name. Empty if there are none.</summary>
    /// <exception cref="InvocationRefusedException">A value cannot be parsed.</exception>
    public static T[] ReadAll<T>(
        FunctionContext context,
        RequestPart part,
        string name,
        QueryParser<T> parser
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(name);
        var texts = part switch
        {
            RequestPart.Query => NamedValuesOf(context, name, isList: true),
            RequestPart.Form => context.Form.ValuesOf(name),
            _ => SplitHeader(Find(context, part, name) ?? ""),
        };
        return [.. texts.Select(text => Parse(context, part, name, parser, text))];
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
        if (Find(context, part, name) is { } empty)
        {
            return Unparsable(context, part, name, type, empty);
        }

        var place =
            part == RequestPart.Header ? "headers"
            : part == RequestPart.Form ? "form"
            : part == RequestPart.Route && context.Values?.Route is not null ? "route"
            : "query string";
        var reason = WebPayload.IsRequest(context)
            ? $"it is missing from the {place}. Expected {Expected(type)}."
            : $"this call is of kind {context.Trigger} and has no {place}. Make the parameter "
                + "nullable to accept such calls.";
        return Reject(name, $"'{context.Address}' needs the {Kind(part)} '{name}', but {reason}");
    }

    /// <summary>Splits a header at the commas outside quotation marks, and removes those marks.</summary>
    private static List<string> SplitHeader(string text)
    {
        var (values, start, isQuoted) = (new List<string>(), 0, false);
        for (var end = 0; end <= text.Length; end++)
        {
            if (end == text.Length || (text[end] == ',' && !isQuoted))
            {
                var value = text[start..end].Trim();
                values.Add(value is ['"', .. var quoted, '"'] ? quoted : value);
                start = end + 1;
            }
            else if (text[end] == '"')
            {
                isQuoted = !isQuoted;
            }
        }

        return values.FindAll(value => value.Length > 0);
    }

    private static T Parse<T>(
        FunctionContext context,
        RequestPart part,
        string name,
        QueryParser<T> parser,
        string text
    ) =>
        parser(text, out var value) && !(HasOtherCase(text, value) && WebPayload.IsStrict(context))
            ? value
            : throw Unparsable(context, part, name, typeof(T), text);

    private static InvocationRefusedException Unparsable(
        FunctionContext context,
        RequestPart part,
        string name,
        Type type,
        string text
    ) =>
        Reject(
            name,
            $"The {Kind(part)} '{name}' of '{context.Address}' is '{text}'; expected {Expected(type)}."
        );

    /// <summary>Returns whether the text names an enum member only if case is ignored.</summary>
    private static bool HasOtherCase<T>(string text, T value) =>
        value is Enum && !Enum.TryParse(value.GetType(), text, ignoreCase: false, out _);

    private static InvocationRefusedException Reject(string name, string reason) =>
        new(InvocationStatus.BadPayload, reason)
        {
            Invalid = new InvalidFields([KeyValuePair.Create(name, reason)]),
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
            RequestPart.Form => Join(context.Form.ValuesOf(name)),
            _ => NamedValuesOf(context, name, isList: false) switch
            {
                [] => null,
                [_, _, ..] all when WebPayload.IsRequest(context) => Join(all),
                [var first, ..] => first,
            },
        };

    private static IReadOnlyList<string> NamedValuesOf(
        FunctionContext context,
        string name,
        bool isList
    ) =>
        !WebPayload.IsRequest(context)
        && CallConvention.HasParametersInPayload(context.Call)
        && context is { Query: null, Inputs: { } inputs }
            ? inputs.FindInPayload(context.Input, context.Payload, name, isList)
            : WebPayload.QueryValuesOf(context, name);

    private static string? Join(IEnumerable<string> values) =>
        values.ToArray() is { Length: > 0 } all ? string.Join(',', all) : null;

    private static string Kind(RequestPart part) =>
        part switch
        {
            RequestPart.Header => "header",
            RequestPart.Form => "field",
            _ => "parameter",
        };

    private static string Expected(Type type) =>
        type.IsEnum ? $"one of {string.Join(", ", Enum.GetNames(type))}" : TypeText.Of(type);
}
