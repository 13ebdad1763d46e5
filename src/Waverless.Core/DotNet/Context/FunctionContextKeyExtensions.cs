using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

/// <summary>Extension methods for the key that started an invocation.</summary>
public static class FunctionContextKeyExtensions
{
    /// <summary>Returns the key that started the invocation.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <exception cref="InvocationRefusedException">
    /// The invocation was not started by a key event (<c>BadPayload</c>).
    /// </exception>
    public static KvKey GetKey(this FunctionContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return context.Key ?? throw NoKey(context, "the key", "KvKey?");
    }

    /// <summary>
    /// Returns the value of a named placeholder in the key that started the invocation. For the
    /// pattern <c>orders_{id}</c> and the key <c>orders_7</c>, the value of <c>id</c> is <c>7</c>.
    /// Strings in the keys of entities are unescaped.
    /// </summary>
    /// <typeparam name="T">Type to parse the value as, with the invariant culture.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="placeholder">Name of the placeholder in the trigger's key pattern.</param>
    /// <exception cref="InvocationRefusedException">
    /// The value cannot be parsed, or the invocation was not started by a key with this placeholder
    /// (<c>BadPayload</c>).
    /// </exception>
    public static T GetKeyPart<T>(this FunctionContext context, string placeholder)
        where T : ISpanParsable<T> =>
        context.TryGetKeyPart<T>(placeholder, out var part)
            ? part
            : throw NoKey(context, $"'{placeholder}' of the key", TypeText.Of(typeof(T)) + "?");

    /// <summary>
    /// Finds the value of a named placeholder in the key that started the invocation.
    /// </summary>
    /// <typeparam name="T">Type to parse the value as, with the invariant culture.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="placeholder">Name of the placeholder in the trigger's key pattern.</param>
    /// <param name="part">The parsed value if the method returns true.</param>
    /// <returns>
    /// False if no key event started the invocation, or if the key's pattern lacks the placeholder.
    /// </returns>
    /// <exception cref="InvocationRefusedException">
    /// The value cannot be parsed (<c>BadPayload</c>).
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static bool TryGetKeyPart<T>(
        this FunctionContext context,
        string placeholder,
        [MaybeNullWhen(false)] out T part
    )
        where T : ISpanParsable<T>
    {
        part = default;
        var text = TextOf(context, placeholder);
        if (text is not null && !T.TryParse(text, CultureInfo.InvariantCulture, out part))
        {
            part = (T)DemandId(
                context,
                placeholder,
                text,
                typeof(T),
                TypedId.Of(typeof(T))?.FromValue(text)
            );
        }

        return text is not null && part is not null;
    }

    /// <summary>Returns a placeholder's value as a strongly typed id. Used by generated code.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="placeholder">Name of the placeholder in the trigger's key pattern.</param>
    /// <param name="type">Type of the id.</param>
    /// <param name="isOptional">Whether a missing placeholder results in null.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static object? GetKeyId(
        FunctionContext context,
        string placeholder,
        [DynamicallyAccessedMembers(TypedId.Members)] Type type,
        bool isOptional
    ) =>
        TextOf(context, placeholder) is { } text
            ? DemandId(context, placeholder, text, type, TypedId.Of(type)?.FromValue(text))
        : isOptional ? null
        : throw NoKey(context, $"'{placeholder}' of the key", TypeText.Of(type) + "?");

    private static string? TextOf(FunctionContext context, string placeholder)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(placeholder);
        return !context.Placeholders.TryRead(context, placeholder, out var utf8)
            ? null
            : KeyPart.Read(utf8)
                ?? context.Placeholders.LongParts?.GetValueOrDefault(Encoding.UTF8.GetString(utf8))
                ?? throw new InvocationRefusedException(
                    InvocationStatus.BadPayload,
                    $"'{context.Address}' was started by the key '{context.Key}', whose '{placeholder}' "
                        + "is the hash of a long string. Take the entity as a parameter instead."
                );
    }

    private static object DemandId(
        FunctionContext context,
        string placeholder,
        string text,
        Type type,
        object? id
    ) =>
        id
        ?? throw new InvocationRefusedException(
            InvocationStatus.BadPayload,
            $"'{context.Address}' was started by the key '{context.Key}', whose "
                + $"'{placeholder}' is '{text}'; expected {TypeText.Of(type)}."
        );

    private static InvocationRefusedException NoKey(
        FunctionContext context,
        string part,
        string optional
    ) =>
        new(
            InvocationStatus.BadPayload,
            $"'{context.Address}' requires {part} of a key event, but was started by the trigger "
                + $"{context.Trigger}; a parameter of type {optional} accepts both triggers."
        );
}
