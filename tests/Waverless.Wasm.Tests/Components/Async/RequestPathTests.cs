using Waverless.Wasm.Components.Interfaces.Http;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Async;

public sealed class RequestPathTests
{
    [Theory]
    [InlineData("/a/../b?c=<d>", true)]
    [InlineData("?a", true)]
    [InlineData("//a", true)]
    [InlineData("", true)]
    [InlineData("/<a>", false)]
    [InlineData("a/b", false)]
    [InlineData("../..", false)]
    [InlineData("http://localhost", false)]
    public async Task A_request_accepts_only_an_absolute_path_or_a_query(string path, bool isValid)
    {
        await using var app = await new TestGuest().LoadAsync();
        using var guest = new GuestContext();
        guest.Begin((GuestApp)app.Loaded, app.Call("f"), app.Host, default);
        using var request = new AsyncRequest(GuestRequest.Of(guest));
        var set = HostWorld
            .Interfaces["wasi:http/types@0.3"]
            .CallOf("[method]request.set-path-with-query");

        Assert.Equal(isValid, set(guest, [WitValue.Own(request), WitValue.Some(path)]).IsOk);
    }
}
