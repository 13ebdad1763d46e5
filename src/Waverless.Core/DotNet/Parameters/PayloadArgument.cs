using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Text.Json.Serialization.Metadata;
using Waverless.Invocations;
using Waverless.Serialization;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Binds the parameter that receives the payload. Bytes are passed unchanged, text is decoded by
/// <see cref="WebPayload"/>, and all other types are deserialized from JSON.
/// </summary>
internal static class PayloadArgument
{
    /// <summary>Creates a binder that passes the payload to the given parameter.</summary>
    /// <exception cref="SignatureException">The type cannot be deserialized from JSON.</exception>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    public static ParameterBinder Bind(FunctionParameter parameter)
    {
        if (PayloadTypes.IsStream(parameter.Type))
        {
            return parameter.Type == typeof(Stream)
                ? static context => context.OpenPayload()
                : static context => PipeReader.Create(context.OpenPayload());
        }

        if (!PayloadTypes.IsPlain(parameter.Type))
        {
            return Json(parameter);
        }

        if (parameter.Type == typeof(string))
        {
            var isBody = ParameterSource.Of(parameter.Declaration)?.Kind == ParameterSource.Body;
            var name = isBody ? null : parameter.Declaration.Name;
            var acceptsNull = parameter.AcceptsNull;
            return OrDefault(
                parameter,
                c => acceptsNull && WebPayload.IsNull(c) ? null : WebPayload.ArgumentOf(c, name)
            );
        }

        if (parameter.Type == typeof(byte[]))
        {
            return OrDefault(parameter, c => c.Payload.Bytes.ToArray());
        }

        if (parameter.Type == typeof(ReadOnlyMemory<byte>))
        {
            return static context => Contiguous(context.Payload.Bytes);
        }

        return parameter.Type == typeof(Payload)
            ? static context => context.Payload
            : static context => context.Payload.Bytes;
    }

    private static ReadOnlyMemory<byte> Contiguous(ReadOnlySequence<byte> bytes) =>
        bytes.IsSingleSegment ? bytes.First : bytes.ToArray();

    private static ParameterBinder OrDefault(FunctionParameter parameter, ParameterBinder present)
    {
        if (!parameter.IsOptional)
        {
            return present;
        }

        var substitute = parameter.Default;
        return context => context.Payload.Bytes.IsEmpty ? substitute : present(context);
    }

    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    private static ParameterBinder Json(FunctionParameter parameter)
    {
        var type = TypeOf(parameter);
        ParameterBinder present = parameter.AcceptsNull
            ? context => PayloadJson.Read(context, WebPayload.TypeOf(context, type))
            : context =>
                PayloadJson.Read(context, WebPayload.TypeOf(context, type))
                ?? throw PayloadJson.InvalidPayload(context, type.Type, "it is null.");
        return OrDefault(parameter, present);
    }

    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    private static JsonTypeInfo TypeOf(FunctionParameter parameter)
    {
        try
        {
            var type = WebJson.Options.GetTypeInfo(parameter.Type);
            var isOpen = parameter.Type.IsInterface || parameter.Type.IsAbstract;
            if (!isOpen || type.Kind != JsonTypeInfoKind.Object || IsPolymorphic(type))
            {
                return type;
            }
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
        {
            throw new SignatureException(
                $"The parameter {parameter} is neither a registered service nor a type that can be "
                    + $"read from JSON: {e.Message}"
            );
        }

        throw new SignatureException(
            $"The parameter {parameter} is neither a registered service nor a type that can be "
                + "read from JSON, because it is abstract. Expected a registered service or a "
                + "concrete type."
                + NeededService.HintFor(parameter.Type)
        );
    }

    private static bool IsPolymorphic(JsonTypeInfo type) => type.PolymorphismOptions is not null;
}

/// <summary>The parameter types that receive a payload without JSON.</summary>
internal static class PayloadTypes
{
    /// <summary>
    /// Returns whether parameters of this type always receive the payload, and never a service or a
    /// value deserialized from JSON.
    /// </summary>
    public static bool IsPlain(Type type) =>
        type == typeof(string)
        || type == typeof(byte[])
        || type == typeof(ReadOnlyMemory<byte>)
        || type == typeof(ReadOnlySequence<byte>)
        || type == typeof(Payload);

    /// <summary>Returns whether parameters of this type read the payload while it arrives.</summary>
    public static bool IsStream(Type type) => type == typeof(Stream) || type == typeof(PipeReader);
}
