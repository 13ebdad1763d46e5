namespace Waverless.Testing.Contracts.Databases;

/// <summary>Cases that restart the server of the database.</summary>
internal sealed class Restarts : DatabaseCases
{
    public override Task SetUpAsync(ContractSuite suite)
    {
        SkipUnless(
            ((DatabaseStorageContract)suite).RestartServer is not null,
            "RestartServer is null."
        );
        return base.SetUpAsync(suite);
    }

    [Case]
    public Task Work_is_exact_across_shutdowns_of_the_server() => RestartAsync(isKilled: false);

    [Case]
    public Task Work_is_exact_across_kills_of_the_server() => RestartAsync(isKilled: true);

    private async Task RestartAsync(bool isKilled)
    {
        HostProcess[] hosts = [await StartAsync(), await StartAsync()];
        await UnderLoadAsync(async () =>
        {
            for (var round = 0; round < 3; round++)
            {
                await LetWorkAsync();
                await Suite.RestartServer!(isKilled);
                foreach (var host in hosts)
                {
                    await WaitForRowAsync(host, $"filed {await OrderAsync(host)}");
                }
            }
        });
        await ExpectExactAfterReloadAsync(hosts[0]);
    }
}
