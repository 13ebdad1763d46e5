using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.AspNetCore.Functions;

/// <summary>
/// Runs the <c>IResult</c> that a function returned. The response is kept in memory, because it is
/// sent only after the function's writes are committed, possibly by another node.
/// </summary>
internal static class HostResult
{
    /// <summary>
    /// Registers the callback that executes an <c>IResult</c> returned by a function.
    /// </summary>
    public static void Share(IServiceProvider services)
    {
        if (services.GetService<HostResults>() is { } shared)
        {
            shared.Run = RunAsync;
            shared.ContentOf = ContentOf;
        }
    }

    private static (object? Value, bool IsJson) ContentOf(object result) =>
        result switch
        {
            INestedHttpResult nested => ContentOf(nested.Result),
            IValueHttpResult json => (json.Value, true),
            _ => (result, false),
        };

    private static async ValueTask<InvocationResult> RunAsync(
        IServiceProvider services,
        object result,
        CancellationToken ct
    )
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { RequestServices = services, RequestAborted = ct };
        var response = context.Response;
        response.Body = body;
        await ((IResult)result).ExecuteAsync(context);
        await response.BodyWriter.FlushAsync(ct);
        var headers = response.Headers.Where(header => !HeaderRules.IsFraming(header.Key));
        return InvocationResult.Completed(body.ToArray(), response.ContentType) with
        {
            Head = new ResponseHead(
                response.StatusCode,
                [
                    .. headers.SelectMany(header =>
                        header.Value.Select(value => KeyValuePair.Create(header.Key, value ?? ""))
                    ),
                ]
            ),
        };
    }
}
