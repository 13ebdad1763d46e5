using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Functions.Hosting;
using Waverless.Processes.Wire;

namespace Waverless.Functions;

/// <summary>Functions with <c>call: direct</c>, which the app's own web server handles.</summary>
public sealed class DirectCallTests
{
    [Fact]
    public async Task A_direct_request_handler_can_read_keys_from_the_node()
    {
        using var node = new FakeNode();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(new NodeAddress("shop", node.SocketPath, "s", null));
        builder.Services.AddWaverlessFunctions(functions => functions.AtEndpoint(AddressOf));
        await using var web = builder.Build();
        web.MapGet(
            "/shop/stock",
            async (HttpContext http, FunctionRequests requests) =>
            {
                var call = requests.CallOf(
                    "stock",
                    http.Request.Headers[FunctionRequests.Header],
                    http.RequestServices,
                    http.RequestAborted
                );
                return (await call.GetAsync("stock", http.RequestAborted))?.Text;
            }
        );
        var meeting = node.MeetAsync();
        await web.StartAsync();
        var hello = await meeting;

        using var client = new HttpClient { BaseAddress = new Uri(hello.Endpoint) };
        client.DefaultRequestHeaders.Add(FunctionRequests.Header, "12");
        var response = client.GetStringAsync("/shop/stock");
        var request = await node.ReadAsync();
        var reply = new GetReply { Found = true, Value = ByteString.CopyFromUtf8("3 books") };
        await node.SendAsync(new Frame { Id = request.Id, Got = reply });

        Assert.Empty(hello.Functions);
        Assert.Equal(12ul, request.Get.Call);
        Assert.Equal("3 books", await response);
        await web.StopAsync();
    }

    [Fact]
    public async Task A_request_without_a_valid_call_header_throws()
    {
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.AtEndpoint("unix:/tmp/shop.sock")
        );
        var requests = host.Services.GetRequiredService<FunctionRequests>();

        Assert.Equal("unix:/tmp/shop.sock", host.Hello.Endpoint);
        foreach (var header in new[] { null, "", "0", "-1", "1.5", "abc" })
        {
            Assert.Throws<BadPayloadException>(() =>
                requests.CallOf("stock", header, host.Services, CancellationToken.None)
            );
        }
    }

    private static string AddressOf(IServiceProvider services) =>
        services
            .GetRequiredService<IServer>()
            .Features.GetRequiredFeature<IServerAddressesFeature>()
            .Addresses.First();
}
