using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Determines how the return value of a method becomes the response.</summary>
internal sealed class ReturnValueReader(IMethodSymbol method, JsonTypes json)
{
    private const string ResponseExtensions =
        "global::Waverless.Runtime.FunctionContextAnswerExtensions";

    private const string Sequence = "global::System.Collections.Generic.IAsyncEnumerable<T>";
    private const string Event = "global::System.Net.ServerSentEvents.SseItem<T>";

    private const string Expected =
        "expected void, string, byte[], ReadOnlyMemory<byte>, Stream, IAsyncEnumerable<T>, "
        + "FunctionResponse, InvocationResult or a "
        + "JSON-serializable type, or a Task or ValueTask of one of these";

    private string JsonContext => json.Context is { } context ? $"{context}.Default" : "null";

    private string JsonWriter =>
        method.Find(Names.Job) is null ? ResponseExtensions : Names.JobBinding;

    public ResponseModel? Read(List<Finding> findings)
    {
        var returned = method.ReturnType;
        if (method.ReturnsVoid)
        {
            return new ResponseModel(false, null);
        }

        if (ValueOf(method) is not { } type)
        {
            return new ResponseModel(true, null);
        }

        var isTask = !SymbolEqualityComparer.Default.Equals(type, returned);
        if (AsyncResult(type) is { } awaited)
        {
            return new ResponseModel(isTask, $"await {awaited}", true)
            {
                IsJson = ArgumentOf(type, Sequence) is not null,
            };
        }

        if (Result(type) is { } result)
        {
            return new ResponseModel(isTask, result);
        }

        if (json.Contains(type) || (json.Accepts(type) && !IsUnserializable(type)))
        {
            var answer = $"{JsonWriter}.AnswerJson(context, answer, {json.Metadata(type)})";
            return new ResponseModel(isTask, answer) { IsJson = true };
        }

        var item = ArgumentOf(type, Sequence);
        type = ArgumentOf(item, Event) ?? item ?? type;
        var reason = IsUnserializable(type)
            ? Expected
            : $"for JSON, add [JsonSerializable(typeof({Names.Short(type)}))] to {json.Name}";
        findings.Add(
            Finding.At(
                Rules.BadReturnType,
                method.Locations.FirstOrDefault(),
                method.Name,
                Names.Short(returned),
                reason
            )
        );
        return null;
    }

    /// <summary>
    /// Returns the type of the value that a method or its task returns. Null if there is no value.
    /// </summary>
    public static ITypeSymbol? ValueOf(IMethodSymbol method) =>
        method.ReturnsVoid || Names.Of(method.ReturnType) is Names.Task or Names.ValueTask ? null
        : method.ReturnType is INamedTypeSymbol { TypeArguments.Length: 1 } generic
        && Names.Of(generic.OriginalDefinition)
            is Names.Task + "<TResult>"
                or Names.ValueTask + "<TResult>"
            ? generic.TypeArguments[0]
        : method.ReturnType;

    /// <summary>Returns whether a type is a <c>Stream</c>.</summary>
    public static bool IsStream(ITypeSymbol? type) =>
        type is not null && (Names.Of(type) == Names.Stream || IsStream(type.BaseType));

    private static ITypeSymbol? ArgumentOf(ITypeSymbol? type, string definition) =>
        type is INamedTypeSymbol { TypeArguments: [var argument] } generic
        && Names.Of(generic.OriginalDefinition) == definition
            ? argument
            : null;

    private string? AsyncResult(ITypeSymbol type)
    {
        if (Names.IsOrImplements(type, Names.HostResult))
        {
            return $"{ResponseExtensions}.AnswerResultAsync(context, answer)";
        }

        if (IsStream(type))
        {
            return $"{Names.Streams}.AnswerStreamAsync(context, answer)";
        }

        var item = ArgumentOf(type, Sequence);
        var data = ArgumentOf(item, Event);
        var metadata =
            data?.SpecialType == SpecialType.System_String ? "null"
            : (data ?? item) is { } value && json.Accepts(value) ? json.Metadata(value)
            : null;
        var kind = data is null ? "Items" : "Events";
        return metadata is null
            ? null
            : $"{Names.Streams}.Answer{kind}Async(context, answer, {metadata})";
    }

    private string? Result(ITypeSymbol type) =>
        Names.Of(type) switch
        {
            "string" => $"{ResponseExtensions}.AnswerText(context, answer)",
            "byte[]" or Names.Memory => $"{ResponseExtensions}.AnswerBytes(context, answer)",
            Names.Result => $"{ResponseExtensions}.Answer(context, answer)",
            Names.Response => $"{ResponseExtensions}.Answer(context, answer, {JsonContext})",
            _ => null,
        };

    // Returns whether a type cannot be serialized as JSON, even if the JSON context contains it.
    private static bool IsUnserializable(ITypeSymbol type) =>
        type.IsRefLikeType
        || type.TypeKind is TypeKind.Delegate or TypeKind.Pointer or TypeKind.Dynamic
        || type.Name is "PipeReader" or "Payload" or "IAsyncEnumerable" or "Task";
}
