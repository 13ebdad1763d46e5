namespace Company.Host;

/// <summary>Reserves seats for 15 minutes.</summary>
[Functions("seats")]
public sealed class SeatFunctions(ILogger<SeatFunctions> logger)
{
    /// <summary>Runs for each request to POST /seats/reserve?seat=A7.</summary>
    [HttpTrigger(HttpVerb.Post), Reads("reserved_{*}"), Writes("reserved_{*}")]
    public async Task<string> ReserveAsync(string seat, FunctionContext context)
    {
        var key = $"reserved_{seat}";
        if (await context.GetTextAsync(key) is not null)
        {
            return $"{seat} is taken";
        }

        await context.SetTextAsync(key, "", TimeSpan.FromMinutes(15));
        return $"{seat} is yours for 15 minutes";
    }

    /// <summary>Runs after each write to a key such as reserved_A7.</summary>
    [KvTrigger("reserved_{*seat}")]
    public void Confirm(string seat) => logger.LogInformation("Seat {Seat} is reserved", seat);
}
