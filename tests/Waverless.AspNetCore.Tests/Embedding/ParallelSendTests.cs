using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Endpoints;
using Waverless.AspNetCore.Hosts;
using Waverless.Flow;

namespace Waverless.AspNetCore.Embedding;

public sealed class ParallelSendTests
{
    [Fact]
    public async Task Threads_of_one_request_get_the_same_service_scope()
    {
        await using var node = await WebNode.StartAsync(_ => { });
        var app = new ApplicationBuilder(node.Services);
        IServiceProvider?[] scopes = [];
        new RequestSenders().Configure(inner =>
            inner.Run(async _ => scopes = await Task.WhenAll(FindAsync(), FindAsync()))
        )(app);

        await app.Build()(
            new DefaultHttpContext { ServiceScopeFactory = new SlowScopes(node.Services) }
        );

        Assert.NotNull(Assert.Single(scopes.Distinct()));
    }

    private static Task<IServiceProvider?> FindAsync() =>
        Task.Run(AmbientContext.Current!.Sender!.Scope);

    private sealed class SlowScopes(IServiceProvider root) : IServiceScopeFactory
    {
        private int _calls;

        public IServiceScope CreateScope()
        {
            Interlocked.Increment(ref _calls);
            SpinWait.SpinUntil(() => Volatile.Read(ref _calls) > 1, 200);
            return root.CreateScope();
        }
    }
}
