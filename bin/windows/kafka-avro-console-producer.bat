@echo off
call "%~dp0barnabas.bat" kafka-avro-console-producer %*
exit /b %ERRORLEVEL%
