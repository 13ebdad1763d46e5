var builder = Host.CreateApplicationBuilder(args);
#if (postgres)
builder.Services.AddWaverless(waverless => waverless.UsePostgres());
#else
// In production, set Waverless__DataFolder to a path outside the application's folder.
builder.Services.AddWaverless();
#endif
builder.Build().Run();
