namespace Waverless.Crash;

/// <summary>
/// Load for the longchain app. Each started chain must end at exactly 100 despite crashes.
/// </summary>
internal sealed class Chain
{
    private bool _acknowledged;

    public async Task<int> RunAsync(HttpClient http, bool waits, TaskCompletionSource begun)
    {
        var answered = 0;
        while (true)
        {
            if (waits)
            {
                begun.TrySetResult();
            }

            if (await BeginAsync(http, waits) is not { } response)
            {
                begun.TrySetResult();
                return answered;
            }

            _acknowledged = true;
            answered++;
            if (!waits)
            {
                begun.TrySetResult();
                return answered;
            }

            Assert.Contains("\"failures\":0,", response);
        }
    }

    public async Task VerifyAsync(HttpClient http)
    {
        await ExpectEndAsync(http);
        Assert.Contains("\"failures\":0,", await BeginAsync(http, waits: true));
        _acknowledged = true;
        Assert.Equal("100", await StateAsync(http));
    }

    private static Task<string?> BeginAsync(HttpClient http, bool waits) =>
        Requests.TryAsync(() =>
            http.GetAsync(waits ? "/longchain/chain_begin?wait=cascade" : "/longchain/chain_begin")
        );

    private static Task<string> StateAsync(HttpClient http) =>
        http.GetStringAsync("/longchain/chain_state");

    // If the call got no response, it may not have been committed, so there may be no chain.
    private Task ExpectEndAsync(HttpClient http) =>
        Requests.UntilNothingIsMissingAsync(async () =>
        {
            var state = await StateAsync(http);
            var isEnd = state == "100" || (!_acknowledged && state == "0");
            return isEnd ? null : $"the chain stays at {state}; expected 100";
        });
}
