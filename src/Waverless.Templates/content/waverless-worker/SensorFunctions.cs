namespace Company.Worker;

/// <summary>Measures the temperature, and logs each value.</summary>
[Functions("sensor")]
public sealed class SensorFunctions(ILogger<SensorFunctions> logger)
{
    /// <summary>Runs every 10 seconds.</summary>
    [Timer("10s"), Writes("temperature")]
    public ValueTask MeasureAsync(FunctionContext context) =>
        context.SetTextAsync("temperature", $"{Random.Shared.Next(18, 25)} °C");

    /// <summary>Runs after each write to the key temperature.</summary>
    [KvTrigger("temperature"), Reads("temperature")]
    public async Task ReportAsync(KvKey key, FunctionContext context) =>
        logger.LogInformation("It is {Temperature}", await context.GetTextAsync(key));
}
