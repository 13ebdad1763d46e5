namespace Waverless.Scripts.JavaScript;

[Collection(nameof(JavaScriptNode))]
[ExpectsLog(LogId.FunctionThrew)]
public sealed class MistakeTests(JavaScriptNode node)
{
    [Theory]
    [InlineData("return (context.store.get('n') ?? 0) + 1;", "store.get")]
    [InlineData("return context.sum(1) > 10;", "sum")]
    [InlineData("return JSON.stringify([context.sum(1)]);", "sum")]
    [InlineData("return Decimal(context.sum(1));", "sum")]
    [InlineData("return { ...context.card() };", "card")]
    [InlineData("return Object.entries(context.card());", "card")]
    [InlineData("return Object.values(context.card());", "card")]
    [InlineData("return context.card().name ?? 'none';", "card")]
    [InlineData("for (const one of new Response('[]').json());", "json")]
    [InlineData("if (!fetch('x').ok) throw new Error('down');", "fetch")]
    [InlineData(
        "return `${crypto.subtle.digest('SHA-1', new Uint8Array(1))}`;",
        "crypto.subtle.digest"
    )]
    [InlineData("return new Uint8Array(new Response('a').arrayBuffer());", "arrayBuffer")]
    [InlineData(
        """
            const b = new Uint8Array(32), hmac = { name: 'HMAC', hash: 'SHA-256' };
            const key = await crypto.subtle.importKey('raw', b, hmac, false, ['verify']);
            return crypto.subtle.verify(hmac, key, b, b) ? 1 : 0;
            """,
        "crypto.subtle.verify"
    )]
    public async Task A_forgotten_await_fails_with_the_operation(string body, string operation)
    {
        Assert.Contains(
            $"The result of {operation}() is a promise",
            (await node.InvokeAsync(body)).Error
        );
    }

    [Theory]
    [InlineData("const p = context.card(); p.name; return (await p).name === 'Anna';")]
    [InlineData("const p = context.card(); return !p.cancel && p instanceof Promise;")]
    [InlineData(
        "const p = context.sum(1); p.tag = 1; return Promise.resolve(p) === p && p.tag === 1;"
    )]
    [InlineData(
        "const [a, b] = input; return a === b && a > 0.3 && Number.isFinite(a) && a * 3 === 1;"
    )]
    [InlineData("return Decimal(input[0]).times(3).eq('0.99999999999999999999');")]
    [InlineData("return JSON.stringify({ a: 5n, b: 1 }, ['a']) === '{\"a\":5}';")]
    [InlineData("return JSON.stringify([1n, 2n], (_, v) => (v === 1n ? 0 : v)) === '[0,2]';")]
    [InlineData("const p = context.sum(1); return `${p}` === '[object Promise]' && await p > 0;")]
    [InlineData("const p = context.sum(1); return JSON.stringify([p]) === '[{}]' && await p > 0;")]
    [InlineData("return Object.keys(context.card()).length === 0;")]
    [InlineData("for (const name in context.card()) return name; return true;")]
    [InlineData("const p = context.sum(1); return !Object.entries(p).length && await p > 0;")]
    [InlineData("return context.sum.constructor.name === 'AsyncFunction';")]
    [InlineData("globalThis.Decimal ??= (n) => 2 * n; return Decimal(2) === 4;")]
    [InlineData("return input[0].toPrecision(2) === '0.33';")]
    [InlineData("return String(new Date(0)).endsWith('GMT+0000');")]
    [InlineData("console.log('saving ' + context.store.set('a', 1)); return true;")]
    public async Task Correct_code_of_an_untyped_script_works(string body)
    {
        Assert.Equal(
            "true",
            await node.CallUntypedAsync(body, "[0.33333333333333333333,0.33333333333333333333]")
        );
    }
}
