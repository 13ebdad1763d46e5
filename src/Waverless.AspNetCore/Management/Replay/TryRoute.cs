using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Calls any function, regardless of its triggers, and returns the outcome. If the function fails,
/// the response still has status 200 and describes the failure.
/// </summary>
internal sealed class TryRoute(NodeAccess node, TimeProvider time)
{
    private const string Path = ApiPath.Root + "functions/{app}/{function}/invoke";
    private static readonly string[] Post = [HttpMethods.Post];

    public void Map(IEndpointRouteBuilder routes, ManagementGuard guard) =>
        routes.MapMethods(Path, Post, guard.Protect(InvokeAsync));

    private async Task InvokeAsync(HttpContext context)
    {
        var values = context.Request.RouteValues;
        var address = new FunctionAddress((string)values["app"]!, (string)values["function"]!);
        if (!node.Catalog.TryFind(address.App, address.Function, out _))
        {
            var detail = $"There is no function '{address}'.";
            await ProblemWriter.WriteAsync(context, StatusTable.NotFound, detail);
            return;
        }

        if (CompressedBody.RejectUnknown(context) is { } refused)
        {
            await refused;
            return;
        }

        var trace =
            TraceHeaders.Incoming(context)
            ?? Activity.Current?.Context
            ?? new ActivityContext(
                ActivityTraceId.CreateRandom(),
                ActivitySpanId.CreateRandom(),
                ActivityTraceFlags.Recorded
            );
        var body = RequestBody.Open(context, InstanceKind.Managed);
        var partition = context.Request.Query["partition"].ToString();
        var began = time.GetTimestamp();
        var result = await node.Invoker.InvokeAsync(
            new InvocationRequest(address, body.Payload)
            {
                PartitionKey = partition.Length > 0 ? partition : null,
                Trace = trace,
            },
            context.RequestAborted
        );
        var took = time.GetElapsedTime(began);
        await ManagementResponse.WriteAsync(context, json => Write(json, result, took, trace));
    }

    private void Write(
        Utf8JsonWriter json,
        in InvocationResult result,
        TimeSpan took,
        ActivityContext trace
    )
    {
        json.WriteString("outcome", HistoryNames.Of(result.Status));
        json.WriteNumber(
            "status",
            result.IsCompleted ? StatusCodes.Status200OK : StatusTable.Of(result.Status).Status
        );
        if (result.Error is { } error)
        {
            json.WriteString("error", error);
        }

        if (result.IsCompleted)
        {
            var body = result.Body.Span;
            json.WriteString("contentType", MediaType.Of(result.ContentType, body));
            if (Utf8.IsValid(body))
            {
                json.WriteString("body", Encoding.UTF8.GetString(body));
            }
            else
            {
                json.WriteBase64String("bodyBase64", body);
            }
        }

        json.WriteNumber("durationMs", Math.Round(took.TotalMilliseconds, 3));
        json.WriteString("trace", trace.TraceId.ToHexString());
        json.WriteNumber("node", node.Id.Value);
    }
}
