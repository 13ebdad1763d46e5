using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.Testing.Records;

/// <summary>Writes and reads values with the JSON context of the function that they belong to.</summary>
internal sealed class FunctionJson(IReadOnlyList<FunctionRegistration> functions)
{
    public byte[] Write(FunctionAddress function, object value) =>
        JsonCodec
            .Of(TypeOf(function, value.GetType()))
            .WritePayload(value, isDeclared: false, LossPolicy.RefuseStale);

    public T? Read<T>(FunctionAddress function, ReadOnlySpan<byte> body, string? contentType) =>
        WebJson.Read(body, contentType, (JsonTypeInfo<T>)TypeOf(function, typeof(T)));

    /// <summary>Returns the web defaults if the function has no context that contains the type.</summary>
    public JsonTypeInfo TypeOf(FunctionAddress function, Type type) =>
        functions.FirstOrDefault(one => one.Address == function)?.Json is { } options
        && options.TryGetTypeInfo(type, out var own)
            ? own
            : WebJson.Options.GetTypeInfo(type);
}
