using System.Text.Json;
using Waverless.Invocations;

namespace Waverless.Scripts.JavaScript;

[Collection(nameof(JavaScriptNode))]
[ExpectsLog(LogId.FunctionThrew)]
public sealed class ValueTests(JavaScriptNode node)
{
    [Theory]
    [InlineData("9007199254740991", "Number")]
    [InlineData("9007199254740993", "BigInt")]
    [InlineData("-9223372036854775808", "BigInt")]
    [InlineData("0.30000000000000004", "Number")]
    [InlineData("1e+21", "Number")]
    [InlineData("0.3333333333333333333333333333", "ExactNumber")]
    [InlineData("1e999", "ExactNumber")]
    [InlineData("1e-999", "ExactNumber")]
    [InlineData("\"\\\"9007199254740993\\ud800\\u0000😀\"", "String")]
    [InlineData("""{"__proto__":{"a":[null,9007199254740993]}}""", "Object")]
    public async Task A_value_of_an_untyped_script_survives_the_input_the_store_and_the_result(
        string json,
        string type
    )
    {
        var result = await node.CallUntypedAsync(
            """
            await context.store.set("a", input);
            const value = await context.store.get("a");
            return [value, value.constructor.name];
            """,
            json
        );

        Assert.Equal($"[{json},\"{type}\"]", result);
    }

    [Fact]
    public async Task Random_numbers_keep_their_values()
    {
        var random = new Random(1);
        var app = await node.DeployAsync("export const echo = (input) => input;");

        await CheckAsync(() => random.NextInt64(long.MinValue, long.MaxValue) >> random.Next(20));
        await CheckAsync(() => random.NextDouble() * Math.Pow(10, random.Next(-320, 308)));
        await CheckAsync(() =>
            new decimal(
                random.Next(),
                random.Next() >> random.Next(31),
                0,
                false,
                (byte)random.Next(29)
            )
        );

        async Task CheckAsync<T>(Func<T> next)
        {
            T[] values = [.. Enumerable.Range(0, 1000).Select(_ => next())];
            var json = await app.CallAsync("echo", JsonSerializer.Serialize(values));
            Assert.Equal(values, JsonSerializer.Deserialize<T[]>(json));
        }
    }

    [Theory]
    [InlineData("return input;", "")]
    [InlineData("return { a: undefined, b: null };", """{"b":null}""")]
    [InlineData(
        "return [new Date(0), new Uint8Array([1, 2])];",
        """["1970-01-01T00:00:00.000Z","AQI="]"""
    )]
    [InlineData("return [2 ** 60, 2n ** 60n];", "[1.152921504606847e+18,1152921504606846976]")]
    [InlineData("return new (class { a = 1; })();", """{"a":1}""")]
    [InlineData("return parseFloat(new ExactNumber('0.50000000000000000001'));", "0.5")]
    [InlineData("return structuredClone([new ExactNumber('0.10')]);", "[0.10]")]
    [InlineData("return new ExactNumber('-1000.12499999999999999999').toFixed(2);", "\"-1000.12\"")]
    [InlineData("return new ExactNumber('1.23456789E3').toLocaleString();", "\"1,234.568\"")]
    public async Task A_result_becomes_json(string body, string expected)
    {
        Assert.Equal(expected, await node.CallAsync(body));
    }

    [Theory]
    [InlineData("return { total: 0 / 0 };", "Property 'total' is NaN")]
    [InlineData("return -1 / 0;", "The value is -Infinity")]
    [InlineData("return [1, undefined];", "Element 1 is undefined")]
    [InlineData("const a = []; a.sku = 1; return a;", "Use an object")]
    [InlineData("return new Map();", "Object.fromEntries")]
    [InlineData("return [context.sum(1)];", "Await it first")]
    [InlineData("return { f() {} };", "is a function")]
    [InlineData("return [new Date('x')];", "invalid Date")]
    [InlineData("return [1].values();", "Array Iterator")]
    [InlineData("return new (class { #a = 1; })();", "toJSON")]
    [InlineData("const a = []; a.push(a); return a;", "circular")]
    [InlineData("return new ExactNumber('0.1') + 1;", "parseFloat")]
    [InlineData("await context.store.set('a');", "is undefined")]
    [InlineData("await context.store.set('a', [new Uint8Array(1)]);", "setBytes")]
    [InlineData("await context.sum(NaN);", "is NaN")]
    [InlineData("return /(a)/.test('a') && (0, RegExp).$1;", "RegExp.$1 is available only")]
    public async Task A_value_that_would_change_fails_the_call(string body, string expected)
    {
        var result = await node.InvokeAsync(body);

        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("[1234567.8915, -0.5, 10n ** 6n].toLocaleString()", "1,234,567.892,-0.5,1,000,000")]
    [InlineData("(5).toLocaleString('en-US', { minimumFractionDigits: 2 })", "5.00")]
    [InlineData("new Date(0).toLocaleString()", "1/1/1970, 12:00:00 AM")]
    [InlineData("[...'zBäbAa'].sort((a, b) => a.localeCompare(b))", "a,A,ä,b,B,z")]
    [InlineData(
        "'😀,€5,9,a–c,ab,Æon,Af,O’Neil,Oak'.split(',')"
            + ".reverse().sort((a, b) => a.localeCompare(b))",
        "😀,€5,9,a–c,ab,Æon,Af,O’Neil,Oak"
    )]
    [InlineData(
        "'Phạm,Phan,Ștefan,Sz,Yıldız,Yoko'.split(',').reverse().sort((a, b) => a.localeCompare(b))",
        "Phạm,Phan,Ștefan,Sz,Yıldız,Yoko"
    )]
    [InlineData("'a10'.localeCompare('a9', 'en', { numeric: true })", "1")]
    [InlineData("'É'.localeCompare('e', undefined, { sensitivity: 'base' })", "0")]
    public async Task Locale_methods_follow_american_english(string expression, string expected)
    {
        Assert.Equal($"\"{expected}\"", await node.CallAsync($"return String({expression});"));
    }

    [Theory]
    [InlineData("new Date(0)", "Thu Jan 01 1970 00:00:00 GMT+0000 (Coordinated Universal Time)")]
    [InlineData(
        "[Date.parse(new Date(1000)), new Date(NaN), Date().at(-1)]",
        "1000,Invalid Date,)"
    )]
    [InlineData("[...'123456789'].sort((a, b) => a % 3 > b % 3 ? 1 : -1)", "9,6,3,7,4,1,8,5,2")]
    [InlineData("[...'123456789'].toSorted((a, b) => a % 3 < b % 3 ? -1 : 1)", "3,6,9,1,4,7,2,5,8")]
    [InlineData("[[2, 10].sort(), [2, , 1].sort((a, b) => a > b ? 1 : -1)]", "10,2,1,2,")]
    public async Task Dates_and_ties_follow_Node(string expression, string expected)
    {
        var app = await node.DeployAsync($"export const run = () => String({expression});");

        Assert.Equal($"\"{expected}\"", await app.CallAsync("run"));
    }
}
