@echo off
call "%~dp0barnabas.bat" kafka-avro-console-consumer %*
exit /b %ERRORLEVEL%
