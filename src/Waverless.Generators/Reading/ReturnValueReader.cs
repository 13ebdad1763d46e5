using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Determines how the return value of a method becomes the response.</summary>
internal sealed class ReturnValueReader(IMethodSymbol method, JsonTypes json)
{
    private const string ResponseExtensions =
        "global::Waverless.Runtime.FunctionContextAnswerExtensions";

    private const string Expected =
        "expected void, string, byte[], ReadOnlyMemory<byte>, FunctionResponse, InvocationResult or a "
        + "JSON-serializable type, or a Task or ValueTask of one of these";

    private string JsonContext => json.Context is { } context ? $"{context}.Default" : "null";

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
        if (type.AllInterfaces.Prepend(type).Any(one => Names.Of(one) == Names.HostResult))
        {
            return new ResponseModel(
                isTask,
                $"await {ResponseExtensions}.AnswerResultAsync(context, answer)",
                true
            );
        }

        if (Result(type) is { } result)
        {
            return new ResponseModel(isTask, result);
        }

        var why = IsUnserializable(type)
            ? Expected
            : $"for JSON, add [JsonSerializable(typeof({Names.Short(type)}))] to {json.Name}";
        findings.Add(
            Finding.At(
                Rules.BadReturnType,
                method.Locations.FirstOrDefault(),
                method.Name,
                Names.Short(returned),
                why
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

    private string? Result(ITypeSymbol type) =>
        Names.Of(type) switch
        {
            "string" => $"{ResponseExtensions}.AnswerText(context, answer)",
            "byte[]" or Names.Memory => $"{ResponseExtensions}.AnswerBytes(context, answer)",
            Names.Result => $"{ResponseExtensions}.Answer(context, answer)",
            Names.Response => $"{ResponseExtensions}.Answer(context, answer, {JsonContext})",
            _ when json.Contains(type) =>
                $"{ResponseExtensions}.AnswerJson(context, answer, {json.Metadata(type)})",
            _ => null,
        };

    // Returns whether a type cannot be serialized as JSON, even if the JSON context contains it.
    private static bool IsUnserializable(ITypeSymbol type) =>
        type.IsRefLikeType
        || type.TypeKind is TypeKind.Delegate or TypeKind.Pointer or TypeKind.Dynamic
        || type.Name is "Stream" or "PipeReader" or "Payload" or "IAsyncEnumerable" or "Task";
}
