using System.Buffers;
using System.IO.Pipelines;
using Harness.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Scorecard.Rows;

namespace Scorecard.Children;

/// <summary>A greeting and an echo, either from a component or from minimal-API endpoints.</summary>
internal static class ComponentServer
{
    public const string Node = "component";
    public const string AsyncNode = "async-component";
    public const string Endpoints = "component-endpoints";
    public const string Route = "/http_component/web";
    public const string EchoRoute = $"{Route}/echo";

    public static void Add(IServiceCollection services, TemporaryFolder data, string kind) =>
        services.AddWaverless(waverless =>
            waverless
                .AddApps(kind == Node ? GuestApps.Component : GuestApps.AsyncComponent)
                .Configure(options => options.DataFolder = data.At("node"))
        );

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost(Route, static () => "hello");
        routes.MapPost(EchoRoute, EchoAsync);
    }

    // CopyToAsync would flush after every block of 4 KiB.
    private static async Task EchoAsync(HttpContext context)
    {
        var (reader, writer) = (context.Request.BodyReader, context.Response.BodyWriter);
        context.Response.ContentType = "application/octet-stream";
        context.Response.ContentLength = context.Request.ContentLength;
        await context.Response.StartAsync();
        ReadResult read;
        do
        {
            read = await reader.ReadAsync();
            foreach (var segment in read.Buffer)
            {
                writer.Write(segment.Span);
            }

            reader.AdvanceTo(read.Buffer.End);
            await writer.FlushAsync();
        } while (!read.IsCompleted);
    }
}
