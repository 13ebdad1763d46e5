using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Serialization;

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
        WebPayload.IsRequest(context)
            ? Read(
                context,
                type,
                static (bytes, type, _) => JsonSerializer.Deserialize(bytes, type)
            )
            : Read(
                context,
                type,
                static (bytes, type, ignores) => ScriptMarks.Read(bytes, type, ignores)
            );

    /// <summary>Deserializes the payload.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The payload is not valid JSON for the type, or violates its validation attributes.
    /// </exception>
    public static object? Read(FunctionContext context, JsonTypeInfo type) =>
        WebPayload.IsRequest(context)
            ? Read(
                context,
                type,
                static (bytes, type, _) => JsonSerializer.Deserialize(bytes, type)
            )
            : Read(
                context,
                type,
                static (bytes, type, ignores) =>
                    JsonCodec.Of(type).Read<object>(ScriptMarks.Round(bytes, type), ignores)
            );

    /// <summary>Returns whether a script with declared types has sent the payload.</summary>
    public static bool IsFromScript(FunctionContext context, ReadOnlySpan<byte> json) =>
        ScriptPeer.Of((context.Host as INodeHost)?.Catalog, context.Call.CalledBy).IsTyped
        || (json.EndsWith(ScriptMarks.Computed) && !WebPayload.IsRequest(context));

    /// <summary>Returns whether a message can come from another system.</summary>
    public static bool IsFromSource(FunctionContext context) =>
        context.Resources.Environment.SourceTargets is [_, ..] targets
        && context.Input.Event is { Kind: EventKind.Message } message
        && JobTag.Of(message) is null
        && targets.Select(one => one.Function).Contains(context.Address);

    private static T? Read<T, TType>(
        FunctionContext context,
        TType type,
        Func<ReadOnlySpan<byte>, TType, Predicate<string>?, T?> read
    )
        where TType : JsonTypeInfo
    {
        context.ProtectPayload(type);
        var payload = Deserialize(context, type, read);
        InputValidation.CheckJson(context, payload, type);
        return payload;
    }

    private static T? Deserialize<T, TType>(
        FunctionContext context,
        TType type,
        Func<ReadOnlySpan<byte>, TType, Predicate<string>?, T?> read
    )
        where TType : JsonTypeInfo
    {
        PayloadMatch.Demand(context.Input, context.Inputs);
        var bytes = KeyCopies.FillJson(context, type);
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

            if (IsFromScript(context, whole))
            {
                var codec = JsonCodec.Of(type);
                ScriptValues.FromScript(codec.Rename(whole), type, out var error);
                if (error is not null)
                {
                    throw codec.FindMisfit(whole) is { } misfit
                        ? new MisfitException($"{error.Clause}. {misfit}")
                        : InvalidPayload(context, type.Type, $"{error.Clause}.");
                }
            }

            return read(
                whole.StartsWith(ByteOrderMark) ? whole[3..] : whole,
                type,
                IsFromSource(context) ? Misfit.IgnoreAll : context.Inputs?.IsParameter
            );
        }
        catch (MisfitException misfit)
        {
            throw InvocationRefusedException.OfMisfit(
                InvalidPayload(context, type.Type, misfit.Message).Message
            );
        }
        catch (JsonException e)
        {
            throw InvalidPayload(context, type.Type, Describe(e, type));
        }
        catch (NotSupportedException) when (HasSubtypes(type, []))
        {
            throw InvalidPayload(
                context,
                type.Type,
                "an object of an abstract type must begin with its type discriminator, such as '$type'."
            );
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
    /// because it can quote the payload, or internal details of a custom converter.
    /// </summary>
    public static string Describe(JsonException failure, JsonTypeInfo type)
    {
        var path = failure.Path ?? "$";
        var subject = path == "$" ? "it" : $"the member '{path.TrimStart('$', '.')}'";
        var target = TypeAt(type, path);
        var needed = target?.Properties.Where(one => one.IsRequired).Select(one => one.Name);
        var cause =
            failure.InnerException is JsonException ? "it is not valid JSON"
            : target is null ? $"{subject} is unknown or does not match"
            : string.Join(", ", needed!) is { Length: > 0 } members
                ? $"{subject} must have the members {members}"
            : $"{subject} does not match; expected {TypeText.Of(target.Type)}";
        return $"{cause}. Path: {failure.Path} | LineNumber: {failure.LineNumber} | "
            + $"BytePositionInLine: {failure.BytePositionInLine}.";
    }

    private static bool HasSubtypes(JsonTypeInfo type, HashSet<Type> seen) =>
        type.PolymorphismOptions is not null
        || type.Properties.Select(member => member.PropertyType)
            .Append(type.ElementType)
            .Any(content =>
                content is not null
                && seen.Add(content)
                && type.Options.TryGetTypeInfo(content, out var found)
                && HasSubtypes(found, seen)
            );

    /// <summary>Returns the type at a path such as <c>$.items[0].id</c>. Null if there is none.</summary>
    private static JsonTypeInfo? TypeAt(JsonTypeInfo root, string path)
    {
        var type = root;
        foreach (var step in path.Split(['.', '['], StringSplitOptions.RemoveEmptyEntries).Skip(1))
        {
            var name = step.Trim(']', '\'');
            var next =
                type.Properties.FirstOrDefault(one =>
                    one.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
                )?.PropertyType
                ?? type.ElementType;
            if (next is null || !root.Options.TryGetTypeInfo(next, out type))
            {
                return null;
            }
        }

        return type;
    }

    /// <summary>Creates the exception for a payload that cannot be deserialized.</summary>
    public static InvocationRefusedException InvalidPayload(
        FunctionContext context,
        Type type,
        string reason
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
                + $"expected JSON for {TypeText.Of(type)}: {reason}{hint}"
        );
    }

    private static bool MayHaveNoBody(FunctionContext context) =>
        context.Call.Request?.HttpMethod is not { } method || HttpHead.HasNoBody(method);
}
