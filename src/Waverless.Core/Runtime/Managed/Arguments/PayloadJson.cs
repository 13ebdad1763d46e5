using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Deserializes buffered payloads from JSON.</summary>
internal static class PayloadJson
{
    private static ReadOnlySpan<byte> ByteOrderMark => [0xEF, 0xBB, 0xBF];

    /// <summary>Deserializes the payload.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The payload is not valid JSON for the type, or violates its validation attributes.
    /// </exception>
    public static T? Read<T>(FunctionContext context, JsonTypeInfo<T> type) =>
        Read(context, type, static (bytes, type) => JsonSerializer.Deserialize(bytes, type));

    /// <summary>Deserializes the payload.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The payload is not valid JSON for the type, or violates its validation attributes.
    /// </exception>
    public static object? Read(FunctionContext context, JsonTypeInfo type) =>
        Read(context, type, static (bytes, type) => JsonSerializer.Deserialize(bytes, type));

    private static T? Read<T, TType>(
        FunctionContext context,
        TType type,
        Func<ReadOnlySpan<byte>, TType, T?> read
    )
        where TType : JsonTypeInfo
    {
        context.ProtectPayload(type);
        var payload = Deserialize(context, type, read);
        JsonRules.Check(context, payload, type);
        return payload;
    }

    private static T? Deserialize<T, TType>(
        FunctionContext context,
        TType type,
        Func<ReadOnlySpan<byte>, TType, T?> read
    )
        where TType : JsonTypeInfo
    {
        var bytes = WebPayload.Utf8Of(context);
        if (bytes.IsEmpty)
        {
            throw InvalidPayload(context, type.Type, "it is empty.");
        }

        byte[]? rented = null;
        try
        {
            var whole = bytes.FirstSpan;
            if (!bytes.IsSingleSegment)
            {
                rented = ArrayPool<byte>.Shared.Rent(checked((int)bytes.Length));
                bytes.CopyTo(rented);
                whole = rented.AsSpan(0, (int)bytes.Length);
            }

            if (!Utf8.IsValid(whole))
            {
                // Reject an HTTP request with invalid UTF-8 here, because the deserializer does not
                // always detect it. TextOf is called only to throw the error, which names the
                // request's charset.
                WebPayload.TextOf(context);
            }

            return read(whole.StartsWith(ByteOrderMark) ? whole[3..] : whole, type);
        }
        catch (JsonException e)
        {
            throw InvalidPayload(context, type.Type, Describe(e, type));
        }
        finally
        {
            if (rented is not null)
            {
                ArrayPool<byte>.Shared.Return(rented);
            }
        }
    }

    /// <summary>
    /// Describes a JSON error and its position for external callers. Omits the exception message,
    /// because a custom converter may have put internal details in it.
    /// </summary>
    private static string Describe(JsonException failure, JsonTypeInfo type)
    {
        var needed = failure.Path is null or "$"
            ? type.Properties.Where(member => member.IsRequired).Select(member => member.Name)
            : [];
        var members = string.Join(", ", needed);
        return (
                members.Length > 0 ? $"it must have the members {members}. " : "it does not match. "
            )
            + $"Path: {failure.Path} | LineNumber: {failure.LineNumber} | "
            + $"BytePositionInLine: {failure.BytePositionInLine}.";
    }

    /// <summary>Creates the exception for a payload that cannot be deserialized.</summary>
    public static InvocationRefusedException InvalidPayload(
        FunctionContext context,
        Type type,
        string why
    )
    {
        // A GET request without a body is a common cause of this error.
        var hint =
            context.Trigger is TriggerKind.Http && MayHaveNoBody(context)
                ? " The payload of a request without a body is its query string."
            : context.Trigger.IsKeyTrigger() ? " The payload of a key event is the key."
            : "";
        return new InvocationRefusedException(
            InvocationStatus.BadPayload,
            $"The payload of '{context.Address}' cannot be read; "
                + $"expected JSON for {TypeText.Of(type)}: {why}{hint}"
        );
    }

    private static bool MayHaveNoBody(FunctionContext context) =>
        context.Call.Request?.HttpMethod is not { } method || WebPayload.HasNoBody(method);
}
