using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Endpoints;
using Waverless.AspNetCore.Users;

namespace Waverless.AspNetCore.Embedding;

public sealed class RequestReaderTests
{
    [Fact]
    public void A_sender_that_outlives_its_request_reads_its_successor_and_never_the_request()
    {
        using var services = new ServiceCollection().BuildServiceProvider();
        var http = new DefaultHttpContext { RequestServices = services };
        var reader = new RequestReader(http, new MappedRules(services));
        var sender = reader.CreateSender(isolation: null);
        var user = new ClaimsPrincipal();
        Assert.Same(services, sender.Scope());

        reader.Detach(new(() => null, () => user) { Owner = () => "eva" });
        http.Uninitialize();

        Assert.Null(sender.Scope());
        Assert.Same(user, sender.User!());
        Assert.Equal("eva", sender.Owner!());
    }
}
