using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Functions;

/// <summary>Functions use the JSON options of the host's endpoints.</summary>
public sealed class HostJsonTests
{
    private const string Order = """{"size":"Large","sugar_cubes":2}""";

    [Fact]
    public async Task A_function_reads_and_writes_json_as_an_endpoint_of_the_host_does()
    {
        await using var node = await StartAsync();

        using var own = await PostAsync(node, "/own/cup");
        using var function = await PostAsync(node, "/cafe/cup");

        Assert.Equal(Order, await own.Content.ReadAsStringAsync());
        Assert.Equal(Order, await function.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_respond_async_request_is_read_with_the_json_options_of_the_host()
    {
        var made = new TaskCompletionSource<Cup>();
        await using var node = await StartAsync(made);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/cafe/cup")
        {
            Content = Json(),
        };
        request.Headers.Add("Prefer", "respond-async");

        using var response = await node.Client.SendAsync(request);

        Assert.Equal(202, (int)response.StatusCode);
        Assert.Equal(new Cup(Size.Large, 2), await made.Task);
    }

    [Fact]
    public async Task A_call_through_the_invoker_uses_the_default_web_json_options()
    {
        await using var node = await StartAsync();

        var result = await node
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(
                new InvocationRequest(
                    "cafe/cup",
                    Payload.From("""{"size":1,"sugarCubes":2}"""u8.ToArray(), "application/json")
                )
            );

        Assert.Equal("""{"size":1,"sugarCubes":2}""", result.Text);
    }

    private static StringContent Json() => new(Order, Encoding.UTF8, "application/json");

    private static Task<HttpResponseMessage> PostAsync(WebNode node, string path) =>
        node.Client.PostAsync(path, Json());

    private static Task<WebNode> StartAsync(TaskCompletionSource<Cup>? made = null) =>
        WebNode.StartAsync(
            w =>
                w.AddFunction(
                    "cafe/cup",
                    (Cup cup) =>
                    {
                        made?.TrySetResult(cup);
                        return cup;
                    },
                    f => f.Post().Rpc().OnMessage()
                ),
            host: app => app.MapPost("/own/cup", (Cup cup) => cup),
            build: host =>
                host.Services.ConfigureHttpJsonOptions(json =>
                {
                    json.SerializerOptions.Converters.Add(new JsonStringEnumConverter());
                    json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
                })
        );

    private enum Size
    {
        Small,
        Large,
    }

    private sealed record Cup(Size Size, int SugarCubes);
}
