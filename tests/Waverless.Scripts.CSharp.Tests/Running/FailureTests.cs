using System.Net;
using System.Net.Sockets;
using Waverless.Invocations;

namespace Waverless.Scripts.CSharp.Running;

[Collection<SharedRules>]
[ExpectsLog(LogId.FunctionThrew)]
public sealed class FailureTests(RulesFixture rules)
{
    [FullRunTheory]
    [InlineData("throw", "InvalidOperationException: No such customer.")]
    [InlineData("unobserved", "not awaited has failed: InvalidOperationException")]
    [InlineData("async void", "No such customer")]
    [InlineData("timer", "No such customer")]
    [InlineData("never", "can never complete")]
    [InlineData("result", "cannot block")]
    [InlineData("sleep", "cannot block")]
    [InlineData("event", "cannot block")]
    [InlineData("thread", "cannot start threads")]
    [InlineData("file", "UnauthorizedAccessException")]
    [InlineData("socket", "PlatformNotSupportedException")]
    [InlineData("culture", "CultureNotFoundException")]
    [InlineData("name", "no display names")]
    [InlineData("country", "no data for this culture")]
    [InlineData("currency", "no display names")]
    [InlineData("pinyin", "cannot sort Chinese text for 'zh-CN'")]
    [InlineData("strokes", "cannot sort Chinese text for 'zh-TW'")]
    [InlineData("assert", "An assertion has failed. stop")]
    [InlineData("javascript", "cannot use WebSockets or call JavaScript")]
    [InlineData("zone", "TimeZoneNotFoundException")]
    [InlineData("regex", "RegexMatchTimeoutException")]
    [InlineData("surrogate", "lone surrogate")]
    [InlineData("divide", "DivideByZeroException")]
    [InlineData("nan", "cannot be written as valid JSON")]
    [InlineData("private", "loses '_cents'")]
    [InlineData("exit", "exited with code 0")]
    [InlineData("fail fast", "FailFast: stop")]
    [InlineData("unobserved write", "not awaited has failed: HostException")]
    public async Task A_failure_names_its_cause(string how, string expected)
    {
        var result = await FailAsync(how);

        Assert.True(
            result.Error?.Contains(expected),
            $"{result.Status}: {result.Error ?? result.Text}"
        );
    }

    [FullRunTheory]
    [InlineData("throw", InvocationStatus.Failed)]
    [InlineData("exit", InvocationStatus.Failed)]
    [InlineData("fail fast", InvocationStatus.Failed)]
    [InlineData("reject", InvocationStatus.BadPayload)]
    [InlineData("recurse", InvocationStatus.StackExhausted)]
    [InlineData("recurse without frame", InvocationStatus.StackExhausted)]
    [InlineData("recurse by reflection", InvocationStatus.StackExhausted)]
    [InlineData("recurse with handlers", InvocationStatus.StackExhausted)]
    [InlineData("recurse async", InvocationStatus.StackExhausted)]
    [InlineData("allocate", InvocationStatus.OutOfMemory)]
    [InlineData("allocate once", InvocationStatus.OutOfMemory)]
    public async Task A_failure_has_its_status_and_the_next_call_succeeds(
        string how,
        InvocationStatus expected
    )
    {
        var result = await FailAsync(how);

        Assert.True(result.Status == expected, $"{result.Status}: {result.Error}");
        Assert.Equal("42", await rules.Host.CallAsync("rules/next"));
    }

    [FullRunTheory]
    [InlineData("whole")]
    [InlineData("items")]
    [InlineData("member")]
    public async Task A_task_in_a_result_is_reported_once(string place)
    {
        var result = await rules.Host.InvokeAsync("rules/unawaited", $"\"{place}\"");

        Assert.Contains("Await the task.", result.Error);
        Assert.DoesNotContain("--->", result.Error);
    }

    [FullRunFact]
    public async Task An_empty_endless_loop_times_out() =>
        Assert.Equal(
            InvocationStatus.TimedOut,
            (await rules.Host.InvokeAsync("rules/loop", "true")).Status
        );

    [FullRunFact]
    public async Task A_new_http_client_is_subject_to_the_manifest()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();

        var result = await rules.Host.InvokeAsync(
            "rules/download",
            $"\"http://{server.LocalEndpoint}/\""
        );

        Assert.Contains("http_out", result.Error);
        Assert.False(server.Pending());
    }

    [FullRunFact]
    public async Task The_stack_has_only_the_frames_of_the_script_with_their_lines()
    {
        var source = RulesFixture.Read("Rules").Split('\n');
        string[] statements =
        [
            "No such customer.",
            "return Throw();",
            "return await ThrowLater();",
        ];

        var stack = (await FailAsync("throw")).StackTrace!;

        Assert.Equal(
            statements.Select(text =>
                $"app.cs:line {Array.FindIndex(source, line => line.Contains(text)) + 1}"
            ),
            stack
                .Split('\n')
                .Where(line => line.Contains(" at "))
                .Select(line => line.Split(" in ")[^1])
        );
    }

    private Task<InvocationResult> FailAsync(string how) =>
        rules.Host.InvokeAsync("rules/fail", $"\"{how}\"");
}
