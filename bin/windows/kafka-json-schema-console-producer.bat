@echo off
call "%~dp0barnabas.bat" kafka-json-schema-console-producer %*
exit /b %ERRORLEVEL%
