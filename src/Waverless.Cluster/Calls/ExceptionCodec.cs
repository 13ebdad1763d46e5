using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Google.Protobuf;
using Waverless.Cluster.Messages.Wire;
using Waverless.Diagnostics;
using Waverless.Invocations;
using Waverless.Serialization;

namespace Waverless.Cluster.Calls;

/// <summary>Copies the exception of a forwarded call to the node that has the HTTP request.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2057", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2072", Justification = Reason)]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = Reason)]
internal static class ExceptionCodec
{
    private const string Reason =
        "A missing type is replaced, and a feature switch guards the fields.";
    private const int CausesMax = 8;
    private const int BytesMax = 256 * 1024;

    public static ThrownException? Encode(Exception? exception)
    {
        if (exception is null)
        {
            return null;
        }

        var wire = Encode(exception, CausesMax);
        return wire.CalculateSize() <= BytesMax
            ? wire
            : new() { Text = $"{exception.GetType()} is too large to be copied." };
    }

    /// <summary>Returns a substitute if this node cannot create the exception.</summary>
    public static Exception? Decode(ThrownException? wire) =>
        wire is null
            ? null
            : OrNull(() => Create(wire))
                ?? new InvocationRefusedException(
                    InvocationStatus.Failed,
                    $"{wire.Text} {wire.Type}".Trim()
                );

    private static ThrownException Encode(Exception exception, int causes)
    {
        var type = exception.GetType();
        var wire = new ThrownException
        {
            Type = $"{type.FullName}, {type.Assembly.GetName().Name}",
            Code = exception.HResult,
            StackTrace = StackTraces.Truncate(exception.StackTrace ?? ""),
            Inner =
                causes > 0 && exception.InnerException is { } inner
                    ? Encode(inner, causes - 1)
                    : null,
        };
        if (MessageOf(exception) is { } text)
        {
            wire.Text = text;
        }

        foreach (var key in exception.Data.Keys.OfType<string>())
        {
            if (exception.Data[key] is string value)
            {
                wire.Data[key] = value;
            }
        }

        foreach (var (name, field) in FieldsOf(type))
        {
            if (
                OrNull(() => CodecOf(field)?.Write(field.GetValue(exception), LossPolicy.Ignore)) is
                { } json
            )
            {
                wire.Fields[name] = UnsafeByteOperations.UnsafeWrap(json);
            }
        }

        return wire;
    }

    private static Exception? Create(ThrownException wire)
    {
        if (Type.GetType(wire.Type) is not { } type || !type.IsAssignableTo(typeof(Exception)))
        {
            return null;
        }

        // A constructor would format the message a second time.
        var copy = (Exception)RuntimeHelpers.GetUninitializedObject(type);
        MessageOf(copy) = wire.HasText ? wire.Text : null;
        CauseOf(copy) = Decode(wire.Inner);
        copy.HResult = wire.Code;
        foreach (var (key, value) in wire.Data)
        {
            copy.Data[key] = value;
        }

        foreach (var (name, field) in FieldsOf(type))
        {
            if (wire.Fields.TryGetValue(name, out var json))
            {
                field.SetValue(copy, OrNull(() => CodecOf(field)?.Read<object>(json.Span)));
            }
        }

        // Throws if the text needs a field that was not copied. A logger would fail in the same way.
        _ = copy.ToString();
        return ExceptionDispatchInfo.SetRemoteStackTrace(copy, wire.StackTrace);
    }

    private static IEnumerable<(string Name, FieldInfo Field)> FieldsOf(Type type) =>
        HiddenState
            .FieldsOf(type)
            .Where(field => field.DeclaringType != typeof(Exception))
            .Select(field => ($"{field.DeclaringType!.Name}.{field.Name}", field));

    /// <summary>Returns null unless the field is data. The getters of a service could run queries.</summary>
    private static JsonCodec? CodecOf(FieldInfo field)
    {
        if (!JsonSerializer.IsReflectionEnabledByDefault)
        {
            return null;
        }

        var type = WebJson.Options.GetTypeInfo(
            Nullable.GetUnderlyingType(field.FieldType) ?? field.FieldType
        );
        var isData = WholeContract
            .PartsOf(type)
            .Prepend(type)
            .All(part =>
                !part.Type.IsAssignableTo(typeof(IDisposable))
                && (
                    part.Kind != JsonTypeInfoKind.Object
                    || part.Type.IsValueType
                    || WholeContract.CanBeCreated(part)
                )
            );
        return isData ? JsonCodec.Of(type) : null;
    }

    private static T? OrNull<T>(Func<T?> create)
        where T : class
    {
        try
        {
            return create();
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null;
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_message")]
    private static extern ref string? MessageOf(Exception exception);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_innerException")]
    private static extern ref Exception? CauseOf(Exception exception);
}
